# Everyday kubectl commands, in the order in which they run. Each area is a scenario. docs/reference/kubernetes.md lists them.
# Of a command: `says` is a regular expression for the output; `refused` is the same, with a nonzero exit code; `again` repeats
# the command until it matches; `get` is a path to request through a forwarded port; `edit` is what the editor replaces.
# `why` explains a refusal that is particular to Kube32, for that page.
# Of an area: `pods` is the capacity it needs, and `creates` names cluster-scoped objects. `needs` is a kind, subresource or feature.
# {node} is a worker, {namespace} the namespace, {port} a free port, {manifests} the folder beside this file, and {prefix}
# the start of this run's module names.
- area: The cluster
  commands:
    - {run: kubectl version, says: "Server Version: v1\\.36"}
    - {run: kubectl cluster-info, says: "control plane.* is running at.*https://"}
    - {run: kubectl api-resources, says: "deployments +deploy +apps/v1 +true +Deployment"}
    - {run: kubectl api-versions, says: "apps/v1"}
    - {run: kubectl get --raw /readyz, says: "ok"}
    - {run: kubectl explain deployment.spec.strategy.rollingUpdate, says: "maxSurge"}
    - {run: kubectl explain pod --recursive, says: "terminationGracePeriodSeconds"}
    - {run: kubectl get nodes -o wide, says: "NAME +STATUS +ROLES +AGE +VERSION +INTERNAL-IP.*\\n.*Ready"}
    - {run: "kubectl describe node {node}", says: "(?s)Capacity:.*Allocatable:.*Allocated resources:"}
    - {run: kubectl top nodes, says: "NAME +CPU\\(cores\\) +CPU.* +MEMORY\\(bytes\\)", again: true}
    - {run: "kubectl label node {node} disk=flash", says: "labeled", disruptive: true}
    - {run: kubectl get nodes -l disk=flash -o name, says: "node/{node}", disruptive: true}
    - {run: "kubectl label node {node} disk-", says: "unlabeled", disruptive: true}
    - {run: "kubectl annotate node {node} example.com/room=kitchen", says: "annotated", disruptive: true}
    - {run: "kubectl taint node {node} example.com/only=demo:NoSchedule", says: "tainted", disruptive: true}
    - {run: "kubectl taint node {node} example.com/only-", says: "untainted", disruptive: true}
    - {run: "kubectl cordon {node}", says: "cordoned", disruptive: true}
    - {run: "kubectl uncordon {node}", says: "uncordoned", disruptive: true}
    - {run: kubectl get leases -n kube-node-lease, says: "{node}"}
    - {run: kubectl get componentstatuses, refused: "the server doesn't have a resource type", why: "there are no separate components; use `kubectl get --raw /readyz`"}

- area: Namespaces
  creates: {Namespace: "{namespace}-two"}
  commands:
    - {run: "kubectl create namespace {namespace}-two", says: "created"}
    - {run: kubectl get namespaces, says: "{namespace}-two +Active"}
    - {run: "kubectl describe namespace {namespace}-two", says: "Status: +Active"}
    - {run: "kubectl -n {namespace}-two create configmap inside --from-literal=a=1", says: "created"}
    - {run: "kubectl delete namespace {namespace}-two", says: "deleted"}
    - {run: "kubectl get namespace {namespace}-two", refused: "NotFound"}

- area: Pods
  pods: 1
  commands:
    - {run: "kubectl apply -f {manifests}/pod.yaml", says: "pod/echo created"}
    - {run: kubectl wait --for=condition=Ready pod/echo --timeout=60s, says: "condition met"}
    - {run: kubectl get pods, says: "NAME +READY +STATUS +RESTARTS +AGE\\necho +1/1 +Running +0"}
    - {run: kubectl get pods -o wide, says: "NODE +NOMINATED NODE +READINESS GATES"}
    - {run: kubectl get pod echo -o yaml, says: "phase: Running"}
    - {run: "kubectl get pod echo -o jsonpath={.status.phase}", says: "^Running$"}
    - {run: "kubectl get pods -o custom-columns=NAME:.metadata.name,NODE:.spec.nodeName", says: "echo +\\S+"}
    - {run: kubectl get pods -A --field-selector=status.phase=Running, says: "{namespace} +echo"}
    - {run: kubectl get pods -l app=echo --show-labels, says: "app=echo"}
    - {run: kubectl get pods -L app --sort-by=.metadata.creationTimestamp, says: "APP"}
    - {run: kubectl describe pod echo, says: "(?s)Conditions:.*Events:.*Started", again: true}
    - {run: "kubectl get --raw /api/v1/namespaces/{namespace}/pods/echo/proxy/", says: "."}
    - {run: kubectl logs echo, says: ""}
    - {run: kubectl logs echo --tail=5 --timestamps --since=1h, says: ""}
    - {run: kubectl logs echo --previous, refused: 'previous terminated container "\S+" in pod "echo" not found'}
    - {run: kubectl top pod echo --containers, says: "POD +NAME +CPU\\(cores\\) +MEMORY\\(bytes\\)", again: true}
    - {run: kubectl label pod echo tier=demo, says: "labeled"}
    - {run: kubectl annotate pod echo example.com/note=hello, says: "annotated"}
    - {run: kubectl edit pod echo, edit: ["tier: demo", "tier: edited"], says: "edited"}
    - {run: 'kubectl patch pod echo -p ''{"metadata":{"labels":{"tier":"patched"}}}''', says: "patched"}
    - {run: "kubectl port-forward pod/echo {port}:80", needs: Pod/portforward, get: /x, says: "/x"}
    - {run: kubectl events --for pod/echo, says: "Scheduled", again: true}
    - {run: kubectl get events, says: "LAST SEEN +TYPE +REASON +OBJECT +MESSAGE"}
    - {run: kubectl exec echo -- ls, refused: "WebAssembly modules without processes", why: "WebAssembly pods have no processes"}
    - {run: kubectl attach echo, refused: "WebAssembly modules without processes", why: "WebAssembly pods have no processes; use `kubectl logs -f`"}
    - {run: "kubectl cp echo:/etc/hosts {manifests}/hosts", refused: "WebAssembly modules without processes", why: "it depends on exec; use a ConfigMap, Secret or PVC"}
    - {run: kubectl debug echo --image=wasm://echo, refused: ".", why: "there are no ephemeral containers"}
    - {run: kubectl run echo2 --image=wasm://echo, refused: "[Ii]nvalid image name", why: "kubectl itself rejects image names containing ://; use `--image=echo`"}
    - {run: "kubectl delete pod echo", says: "deleted"}
    - {run: kubectl wait --for=delete pod/echo --timeout=60s, says: ""}

- area: Deployments
  pods: 4
  commands:
    - {run: kubectl create deployment web --image=wasm://echo --replicas=2 --port=80, says: "created"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: kubectl get deployment web -o wide, says: "web +2/2 +2 +2 +\\S+ +{prefix}echo +wasm://echo +app=web"}
    - {run: kubectl get all, says: "(?s)pod/web-.*deployment.apps/web.*replicaset.apps/web-"}
    - {run: kubectl describe deployment web, says: "(?s)StrategyType: +RollingUpdate.*NewReplicaSet: +web-\\S+ \\(2/2 replicas created\\)"}
    - {run: kubectl scale deployment web --replicas=3, says: "scaled"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: "kubectl set image deployment/web {prefix}echo=wasm://counter", says: "image updated"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: kubectl rollout history deployment/web, says: "(?s)REVISION.*1 .*2 "}
    - {run: kubectl rollout history deployment/web --revision=2, says: "wasm://counter"}
    - {run: kubectl rollout undo deployment/web, says: "rolled back"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: "kubectl get deployment web -o jsonpath={.spec.template.spec.containers[0].image}", says: "^wasm://echo$"}
    - {run: kubectl rollout pause deployment/web, says: "paused"}
    - {run: kubectl set env deployment/web COLOUR=red, says: "env updated"}
    - {run: kubectl set resources deployment/web --limits=memory=64Ki, says: "resource requirements updated"}
    - {run: kubectl rollout resume deployment/web, says: "resumed"}
    - {run: kubectl rollout restart deployment/web, says: "restarted"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: kubectl wait --for=condition=Available deployment/web --timeout=60s, says: "condition met"}
    - {run: kubectl logs deployment/web, says: "", again: true}  # kubectl may choose a terminating pod
    - {run: kubectl autoscale deployment web --max=5, refused: ".", why: "there is no HorizontalPodAutoscaler"}

- area: Services and Ingresses
  pods: 2
  commands:
    - {run: kubectl create deployment web --image=wasm://echo --replicas=2 --port=80, says: "created"}
    - {run: kubectl rollout status deployment/web --timeout=60s, says: "successfully rolled out"}
    - {run: kubectl expose deployment web --port=80, says: "exposed"}
    - {run: kubectl get services -o wide, says: "web +ClusterIP +[0-9.]+ +<none> +80/TCP +\\S+ +app=web"}
    - {run: kubectl describe service web, says: "(?s)Endpoints: +[0-9.]+:80"}
    - {run: kubectl get endpoints web, says: "[0-9.]+:80"}
    - {run: kubectl get endpointslices -l kubernetes.io/service-name=web, says: "web-\\S+ +IPv4 +80"}
    - {run: "kubectl get --raw /api/v1/namespaces/{namespace}/services/web:80/proxy/", says: "."}
    - {run: "kubectl create service nodeport web2 --tcp=80:80", says: "created"}
    - {run: kubectl get service web2, says: "web2 +NodePort +[0-9.]+ +<none> +80:3[0-2][0-9]{3}/TCP"}
    - {run: "kubectl port-forward service/web {port}:80", needs: Pod/portforward, get: /y, says: "/y"}
    - {run: "kubectl create ingress web --rule=web.example/*=web:80", says: "created"}
    - {run: kubectl get ingress web, says: "NAME +CLASS +HOSTS +ADDRESS +PORTS +AGE\\nweb +kube32 +web.example"}
    - {run: kubectl describe ingress web, says: "(?s)web.example.*web:80 \\([0-9.]+:80"}
    - {run: kubectl delete ingress web, says: "deleted"}
    - {run: kubectl delete service web web2, says: "deleted"}
    - {run: kubectl delete deployment web, says: "deleted"}

- area: Configuration
  commands:
    - {run: kubectl create configmap settings --from-literal=colour=blue, says: "created"}
    - {run: kubectl get configmap settings -o yaml, says: "colour: blue"}
    - {run: kubectl create secret generic login --from-literal=password=hunter2, says: "created"}
    - {run: "kubectl get secret login -o jsonpath={.data.password}", says: "aHVudGVyMg=="}
    - {run: kubectl describe secret login, says: "password: +7 bytes"}
    - {run: "kubectl apply -f {manifests}/config.yaml --dry-run=server", says: "created \\(server dry run\\)"}
    - {run: "kubectl apply -f {manifests}/config.yaml", says: "created"}
    - {run: "kubectl diff -f {manifests}/config.yaml", says: "^$"}
    - {run: "kubectl apply -f {manifests}/config.yaml", says: "unchanged"}
    - {run: "kubectl apply -f {manifests}/broken.yaml", refused: "unknown field \"spec.containers\\[0\\].imagee\""}
    - {run: "kubectl apply --server-side -f {manifests}/applied.yaml", needs: server-side-apply, says: "serverside-applied"}
    - {run: "kubectl apply --server-side --field-manager=other -f {manifests}/applied-other.yaml", needs: server-side-apply, refused: "conflict with \"kubectl\""}
    - {run: "kubectl apply --server-side --field-manager=other --force-conflicts -f {manifests}/applied-other.yaml", needs: server-side-apply, says: "serverside-applied"}
    - {run: "kubectl replace -f {manifests}/config.yaml", says: "replaced"}
    - {run: 'kubectl patch configmap file --type=json -p ''[{"op":"add","path":"/data/more","value":"1"}]''', says: "patched"}
    - {run: 'kubectl patch configmap file --type=merge -p ''{"data":{"more":null}}''', says: "patched"}
    - {run: "kubectl apply -k {manifests}/kustomized", says: "configmap/from-kustomize-\\S+ created"}
    - {run: "kubectl delete -f {manifests}/config.yaml", says: "deleted"}
    - {run: kubectl delete configmap settings --dry-run=server, says: "deleted.*\\(server dry run\\)"}
    - {run: "kubectl delete configmap,secret --all", says: "deleted"}

- area: Jobs and DaemonSets
  pods: 1
  commands:
    - {run: kubectl create job once --image=wasm://hello, says: "created"}
    - {run: kubectl wait --for=condition=complete job/once --timeout=60s, says: "condition met"}
    - {run: kubectl get jobs, says: "NAME +STATUS +COMPLETIONS +DURATION +AGE\\nonce +Complete +1/1"}
    - {run: kubectl logs job/once, says: "."}
    - {run: kubectl describe job once, says: "1 Succeeded"}
    - {run: kubectl delete job once, says: "deleted"}
    - {run: "kubectl apply -f {manifests}/daemonset.yaml", says: "created"}
    - {run: kubectl rollout status daemonset/everywhere --timeout=60s, says: "successfully rolled out"}
    - {run: kubectl get daemonset everywhere, says: "DESIRED +CURRENT +READY +UP-TO-DATE +AVAILABLE"}
    - {run: kubectl create poddisruptionbudget calm --selector=app=web --min-available=50%, says: "created"}
    - {run: kubectl get pdb, says: "NAME +MIN AVAILABLE +MAX UNAVAILABLE +ALLOWED DISRUPTIONS +AGE\\ncalm +50%"}
    - {run: kubectl delete pdb calm, says: "deleted"}
    - {run: "kubectl drain {node} --pod-selector=conformance={namespace} --ignore-daemonsets --force --delete-emptydir-data --timeout=60s", says: "drained", disruptive: true}
    - {run: "kubectl uncordon {node}", says: "uncordoned", disruptive: true}
    - {run: kubectl delete daemonset everywhere, says: "deleted"}
    - {run: "kubectl create cronjob nightly --image=wasm://entry --schedule='0 3 * * *'", refused: ".", why: "there is no CronJob; create Jobs from an external scheduler"}

- area: Access
  needs: Role
  commands:
    - {run: kubectl auth whoami, says: "Username"}
    - {run: kubectl auth can-i create pods, says: "^yes"}
    - {run: kubectl auth can-i --list, says: "Resources +Non-Resource URLs"}
    - {run: kubectl create role reader --verb=get --verb=list --resource=pods, says: "created"}
    - {run: kubectl create serviceaccount robot, says: "created"}
    - {run: "kubectl create rolebinding robot --role=reader --serviceaccount={namespace}:robot", says: "created"}
    - {run: "kubectl auth can-i list pods --as=system:serviceaccount:{namespace}:robot", says: "^yes"}
    - {run: "kubectl auth can-i list secrets --as=system:serviceaccount:{namespace}:robot", refused: "^no"}
    - {run: "kubectl get pods --as=system:serviceaccount:{namespace}:robot", says: ""}
    - {run: "kubectl get secrets --as=system:serviceaccount:{namespace}:robot", refused: "secrets is forbidden"}
    - {run: kubectl create token robot, says: "^ey"}
    - {run: kubectl describe rolebinding robot, says: "reader"}

- area: Custom resources
  needs: CustomResourceDefinition
  creates: {CustomResourceDefinition: crontabs.stable.example.com}
  commands:
    - {run: "kubectl apply -f {manifests}/crontab-crd.yaml", says: "created"}
    - {run: kubectl wait --for=condition=Established crd/crontabs.stable.example.com --timeout=60s, says: "condition met"}
    - {run: "kubectl apply -f {manifests}/crontab.yaml", says: "my-new-cron-object created"}
    - {run: kubectl get crontab, says: "NAME +SPEC +REPLICAS +AGE\\nmy-new-cron-object +\\* \\* \\* \\* \\*/5 +3"}
    - {run: kubectl get ct -o yaml, says: "image: my-awesome-cron-image"}
    - {run: kubectl explain crontab.spec, says: "cronSpec"}
    - {run: kubectl scale crontab my-new-cron-object --replicas=5, says: "scaled"}
    - {run: 'kubectl patch crontab my-new-cron-object --type=merge -p ''{"spec":{"replicas":"many"}}''', refused: "spec.replicas"}
    - {run: kubectl delete crontab my-new-cron-object, says: "deleted"}
    - {run: kubectl delete crd crontabs.stable.example.com, says: "deleted"}
