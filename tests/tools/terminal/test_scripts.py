"""`Cluster.terminal`: scripts as lab sheets write them."""

import pytest

from kubelab.cli import magics

pytestmark = pytest.mark.slow

TITLE = "<title>Welcome to nginx!</title>\n"
NODE_PORT = "$(k get svc web -o jsonpath='{.spec.ports[0].nodePort}')"


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("k get nodes -o jsonpath='{.items[*].metadata.name}'", "node-1 node-2"),
        ("k get nodes -o json | jq -r '.items[].metadata.name' | xargs", "node-1 node-2\n"),
        ("k get po | awk '/box/ {print $3}'", "Running\n"),
        (
            """
            source <(kubectl completion bash)
            alias kn='kubectl config set-context --current --namespace'
            complete -o default -F __start_kubectl k
            export do="--dry-run=client -o yaml"
            k create ns x $do > ns.yaml; k apply -f ns.yaml; kn x > /dev/null; k get po
            """,
            "namespace/x created\nNo resources found in x namespace.\n",
        ),
        (
            "cat <<EOF | k apply -f -\r\nkind: Namespace\r\napiVersion: v1\r\n"
            "metadata: {name: $USER}\r\nEOF\r\n",
            "namespace/learner created\n",
        ),
        (f"curl -s $(minikube ip):{NODE_PORT} | grep title", TITLE),
        (
            f"curl -s $(k get no node-2 -o jsonpath='{{..addresses[0].address}}'):{NODE_PORT} | "
            "grep title",
            TITLE,
        ),
        ("curl -s -m 1 $(k get svc web -o jsonpath={.spec.clusterIP}); echo $?", "28\n"),
        ("k exec -it box -- sh\ncd /tmp; x=1\necho $x $PWD\nexit\npwd", "1 /tmp\n/home/learner\n"),
        ("k exec -it box -- hostname\necho next", "box\nnext\n"),
        ("k exec -i box -- cat\necho next", "next\n"),
        ("seq 2 | k exec -i box -- wc -l", "2\n"),
        ("k exec box -- sh -c 'exit 3'; echo $?", "command terminated with exit code 3\n3\n"),
        (
            "k run t -itq --rm --restart=Never --image=busybox\nwget -qO- web | grep title\nexit",
            f'{TITLE}pod "t" deleted from default namespace\n',
        ),
        (
            "ssh node-1\nsudo -i\ncd /etc; alias h=hostname\nh; pwd\nexit\nexit\nhostname",
            "node-1\n/etc\nkubelab\n",
        ),
        ("echo hi | ssh root@node-2 'cat; exit 4'; echo $?", "hi\n4\n"),
        (
            """KUBE_EDITOR="sed -i 's/^  replicas: 1/  replicas: 2/'" k edit deploy web""",
            "deployment.apps/web edited\n",
        ),
        ("echo a > f; k cp f box:/tmp/g; k cp box:/tmp/g h 2>&-; cat h", "a\n"),
        (
            "mkdir d; echo 'configMapGenerator: [{name: a, files: [f]}]' > d/kustomization.yaml\n"
            "echo x > d/f; k apply -k d | cut -d- -f1",
            "configmap/a\n",
        ),
        ("timeout 5 k get po box -w -o name; echo $?", "pod/box\n124\n"),
        ("k get po -w -o name | head -1; echo next", "pod/box\nnext\n"),
        ("k --token $(k create token default) auth can-i list pods", "no\n"),
        ("set -e\nfalse\necho never", ""),
        ("read -r name\nann\necho $name", "ann\n"),
        ("printf '\\033]0;x\\007\\033[31mred'", "^[]0;x^Gred"),
    ],
)
def test_script_output(c, script, expected):
    assert c.terminal(script) == expected


def test_state_lasts_between_calls_and_is_copied_by_a_fork(c):
    c.terminal("mkdir d; cd d; echo 1 > f; v=(a b); alias l='cat f'; k port-forward svc/web 80 &")
    twin = c.fork()
    twin.terminal("echo 2 > f; v[1]=x; kill %1")
    probe = "l; echo ${v[1]} $PWD; curl -s -o /dev/null localhost; echo $?"
    assert twin.terminal(probe) == "2\nx /home/learner/d\n7\n"
    assert c.terminal(probe) == "1\nb /home/learner/d\nHandling connection for 80\n0\n"


def test_time_passes_deterministically(c):
    twin, start = c.fork(), c.now
    script = "k scale deploy web --replicas 3\nk rollout status deploy web\nk get po; echo $RANDOM"
    assert c.terminal(script) == twin.terminal(script)
    assert c.trace[-1] == twin.trace[-1]
    start = c.now
    c.terminal("true\nsleep 60", pause=2)
    assert (c.now - start).total_seconds() == 64


@pytest.mark.parametrize(
    ("command", "message"),
    [
        ("k get po -w", "after 30 s"),
        ("k logs -f deploy/web", "after 30 s"),
        ("k port-forward svc/web 8080:80", "after 30 s"),
        ("watch k get no", "after 30 s"),
        ("touch f; tail -f f", "after 30 s"),
        ("while true; do sleep 1; done", "after 30 s"),
        ("k exec -it box -- sh -c 'while sleep 1; do date; done'", "after 30 s"),
        ("sleep infinity", "timeout of 100 s"),
        ("while sleep 0; do :; done", "5,000 steps"),
        ("f() { f; }; f", "Segmentation fault"),
        ("x=a; while :; do x=$x$x; done", "out of memory"),
        ("echo {1..9999}{1..9999}", "out of memory"),
    ],
)
def test_endless_command_is_stopped_and_the_script_goes_on(c, command, message):
    output = c.terminal(f"{command}\necho next", timeout=100)
    assert message in output
    assert output.endswith("next\n")
    assert c.world.components["you"].streams == {}


@pytest.mark.parametrize(
    "command",
    [
        "helm install x y",
        "git clone https://example.org/x",
        "curl -sLO https://example.org/x",
        "k apply -f https://example.org/x.yaml",
        "vi pod.yaml",
    ],
)
def test_what_cannot_run_says_so(c, command):
    output = c.terminal(command)
    assert output.startswith("kubelab: ")
    assert output.status != 0


def test_the_hosts_files_are_only_seen_when_they_are_copied_in(c, tmp_path):
    secret = tmp_path / "secret.txt"
    secret.write_text("hidden", encoding="utf-16")
    kustomization = f"configMapGenerator: [{{name: a, files: [{secret}]}}]"
    output = c.terminal(f"cat {secret}; k kustomize .", files={"kustomization.yaml": kustomization})
    assert "No such file" in output
    assert "must be relative" in output
    assert c.terminal("cat secret.txt", files=tmp_path) == "hidden"


def test_an_image_is_built_deployed_and_opened_on_minikube(c):
    output = c.terminal(
        """
        minikube start
        minikube addons enable ingress
        echo '<h1>Mine</h1>' > index.html
        printf 'FROM nginx\\nCOPY index.html /usr/share/nginx/html/\\n' > Dockerfile
        docker build -t mine:1 . && minikube image load mine:1
        k create deploy mine --image=mine:1 --port=80 && k expose deploy mine --type=NodePort
        k create ingress mine --class=nginx --rule='mine.info/*=mine:80'
        k rollout status deploy/mine; sleep 10
        echo "$(minikube ip) mine.info" | sudo tee -a /etc/hosts
        minikube service mine
        curl -s mine.info; k get no -o name; k --context kubelab get deploy -o name
        """
    )
    assert output.endswith("<h1>Mine</h1>\nnode/minikube\ndeployment.apps/web\n")
    assert "<h1>Mine</h1>" in output.page.html
    assert c.fork().terminal("curl -s mine.info") == "<h1>Mine</h1>\n"


@pytest.mark.parametrize(
    "arguments",
    [{"script": None}, {"pause": -1}, {"timeout": "x"}, {"files": 3}, {"script": "x" * 2_000_000}],
    ids=range(5),
)
def test_bad_arguments_are_refused(c, arguments):
    with pytest.raises((TypeError, ValueError), match=r"must|limit"):
        c.terminal(**{"script": "true", **arguments})


def test_magic_prints_the_output_and_ends_its_last_line(c, capsys):
    magics.run_terminal({"c": c}, "--echo --pause 0", "printf x\n")
    magics.run_terminal({"c": c}, "--nope", "true")
    out, err = capsys.readouterr()
    assert out == "learner@kubelab:~$ printf x\nx\n"
    assert "--nope" in err
