ops-access/team:
  right:
    as in the lesson:
    - &ben kubectl create rolebinding ben -n sales --clusterrole=edit --user=ben
    - &account kubectl create serviceaccount dashboard -n sales
    - &use kubectl set serviceaccount deployment dashboard dashboard -n sales
    - &role kubectl create role reader -n sales --verb=get,list --resource=pods
    - &bind kubectl create rolebinding reader -n sales --role=reader --serviceaccount=sales:dashboard
    - &level kubectl label namespace sales pod-security.kubernetes.io/enforce=baseline
    - &quota kubectl create quota five -n sales --hard=pods=5
    the rules first, and the account after the pod that needs it: [*quota, *level, *use, skip 2m, *bind, *role, *account, *ben]
    a narrow Role for ben, a ClusterRole for the pods and an object count:
    - kubectl create role deployer -n sales --verb=get,list,create,patch,delete --resource=deployments,services
    - kubectl create rolebinding ben -n sales --role=deployer --user=ben
    - *account
    - "kubectl patch deployment dashboard -n sales -p '{\"spec\": {\"template\": {\"spec\": {\"serviceAccountName\": \"dashboard\"}}}}'"
    - kubectl create clusterrole pod-reader --verb=get,list,watch --resource=pods
    - kubectl create rolebinding reader -n sales --clusterrole=pod-reader --serviceaccount=sales:dashboard
    - *level
    - kubectl create quota five -n sales --hard=count/pods=5
    too much at first:
    - &admin kubectl create rolebinding boss -n sales --clusterrole=admin --user=ben
    - kubectl delete rolebinding boss -n sales
    - &restricted kubectl label namespace sales pod-security.kubernetes.io/enforce=restricted
    - kubectl label namespace sales pod-security.kubernetes.io/enforce=baseline --overwrite
    - *ben
    - *account
    - *use
    - *role
    - *bind
    - *quota
    a trial with a mistyped image: [kubectl create deployment test -n sales --image=ngnix, *ben, *account, *use, *role, *bind, *level, *quota]
    the logs too: [*ben, *account, *use, "kubectl create role reader -n sales --verb=get,list,watch --resource=pods,pods/log", *bind, *level, *quota]
  wrong:
    untouched: []
    ben's binding in default: [kubectl create rolebinding ben --clusterrole=edit --user=ben, *account, *use, *role, *bind, *level, *quota]
    a Role named edit: [kubectl create rolebinding ben -n sales --role=edit --user=ben, *account, *use, *role, *bind, *level, *quota]
    ben is admin: [*admin, *account, *use, *role, *bind, *level, *quota]
    ben edits everywhere: [kubectl create clusterrolebinding ben --clusterrole=edit --user=ben, *account, *use, *role, *bind, *level, *quota]
    ben changes roles: [*ben, "kubectl create role more -n sales --verb='*' --resource=roles", &more kubectl create rolebinding more -n sales --role=more --user=ben, *account, *use, *role, *bind, *level, *quota]
    ben updates the quota: [*ben, "kubectl create role more -n sales --verb=get,update --resource=resourcequotas", *more, *account, *use, *role, *bind, *level, *quota]
    ben lists namespaces: [*ben, kubectl create clusterrole more --verb=list --resource=namespaces, kubectl create clusterrolebinding more --clusterrole=more --user=ben, *account, *use, *role, *bind, *level, *quota]
    ben views another namespace: [*ben, kubectl create rolebinding more -n kube-public --clusterrole=view --user=ben, *account, *use, *role, *bind, *level, *quota]
    an unused account: [*ben, *account, *role, *bind, *level, *quota]
    an account in default: [*ben, kubectl create serviceaccount dashboard, *use, *role, *bind, *level, *quota]
    only get: [*ben, *account, *use, kubectl create role reader -n sales --verb=get --resource=pods, *bind, *level, *quota]
    a user named dashboard: [*ben, *account, *use, *role, kubectl create rolebinding reader -n sales --role=reader --user=dashboard, *level, *quota]
    the role view: [*ben, *account, *use, kubectl create rolebinding reader -n sales --clusterrole=view --serviceaccount=sales:dashboard, *level, *quota]
    every account of sales: [*ben, *account, *use, *role, kubectl create rolebinding reader -n sales --role=reader --group=system:serviceaccounts:sales, *level, *quota]
    only a warning: [*ben, *account, *use, *role, *bind, kubectl label namespace sales pod-security.kubernetes.io/warn=baseline, *quota]
    restricted: [*ben, *account, *use, *role, *bind, *restricted, *quota]
    a quota in default: [*ben, *account, *use, *role, *bind, *level, kubectl create quota five --hard=pods=5]
    a quota of six: [*ben, *account, *use, *role, *bind, *level, kubectl create quota six -n sales --hard=pods=6]
    a quota on requests too: [*ben, *account, *use, *role, *bind, *level, "kubectl create quota five -n sales --hard=pods=5,requests.cpu=2"]
    no dashboard: [*ben, *account, *use, *role, *bind, *level, *quota, kubectl scale deployment dashboard -n sales --replicas=0]
  feedback:
    a Role named edit: '"edit" not found'
    ben is admin: create rolebindings
    ben edits everywhere: in every namespace
    an unused account: no serviceAccountName
    an account in default: no serviceaccount dashboard in the namespace sales
    only get: permission to list pods
    the role view: permission to get bindings
    every account of sales: other pods in sales
    only a warning: warn=baseline
    restricted: Pod Security level restricted
    a quota of six: pods=6
