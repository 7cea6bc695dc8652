# Run this here with the `kubelab` of c517777, to record the other files. It repeats the commands
# that were recorded for 9db6b6d. The private key of each API server is removed.
set -e
here=$PWD && cd "$(mktemp -d)"
export HOME=$PWD KUBELAB_HOME=$PWD/local KUBECONFIG=$PWD/config
trap 'kubelab stop' EXIT
printf 'kind: Config\ncurrent-context: prod\ncontexts:\n- {name: prod, context: {cluster: prod}}\n' > config
kubelab shell --no-start -c "$(cat "$here/../../9db6b6d/background/record.sh")"
kubelab start
kubectl config set-context --current --namespace=shop
# These two files are as a crash would leave them.
mkdir "$here/../contexts" "$here/clusters"
sed "s|$PWD|/FOLDER|g" local/registry.json > "$here/../contexts/registry.json"
sed "s|$PWD|/FOLDER|g" config > "$here/../contexts/started.yaml"
kubelab stop
cp local/docker.kubelab "$here"
cp local/clusters/*.kubelab local/clusters/*.private.json "$here/clusters"
sed -i 's/"authority_key": ".*"/"authority_key": ""/' "$here"/clusters/*.json
