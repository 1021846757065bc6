# The files of manifests/documented, in the order in which they are applied. `condition` is awaited; `empty` lists
# the fields that `kubectl describe` also shows as <none> with Kubernetes.
namespace:
  object: Namespace/{namespace}-documented
  empty: [Annotations]
configmap:
  object: ConfigMap/game-demo
  empty: [Annotations, Labels]
secret:
  object: Secret/secret-basic-auth
  empty: [Annotations, Labels]
serviceaccount:
  object: ServiceAccount/build-robot
  empty: [Annotations, Events, Image pull secrets, Labels, Mountable secrets, Tokens]
pod:
  object: Pod/static-web
  empty: [Annotations, Environment, Mounts, Node-Selectors, Volumes]
  condition: Ready
service:
  object: Service/my-service
  empty: [Annotations, Events, Labels]
ingress:
  object: Ingress/minimal-ingress
  empty: [Events, Labels]
  then_delete_pods: true
deployment:
  object: Deployment/nginx-deployment
  empty: [Annotations, Environment, Mounts, Node-Selectors, OldReplicaSets, Tolerations, Volumes]
  condition: Available
  then_delete_pods: true
daemonset:
  object: DaemonSet/fluentd-elasticsearch
  empty: [Annotations, Environment, Mounts, Node-Selector, Node-Selectors, Volumes]
  then_delete_pods: true
job:
  object: Job/pi
  empty: [Annotations, Environment, Mounts, Node-Selectors, Tolerations, Volumes]
  condition: Complete
  then_delete_pods: true
configmap-pod:
  object: Pod/configmap-demo-pod
  empty: [Annotations, Host Port, Labels, Node-Selectors, Port]
  condition: Ready
  then_delete_pods: true
liveness-pod:
  object: Pod/liveness-http
  empty: [Annotations, Environment, Host Port, Mounts, Node-Selectors, Port, Volumes]
  condition: Ready
  then_delete_pods: true
init-pod:
  object: Pod/init-demo
  empty: [Annotations, Environment, Host Port, Labels, Node-Selectors, Port]
  condition: Ready
  then_delete_pods: true
claim:
  object: PersistentVolumeClaim/task-pv-claim
  empty: [Access Modes, Annotations, Capacity, Labels, Used By, Volume]
role:
  object: Role/pod-reader
  empty: [Annotations, Labels]
  needs: Role
rolebinding:
  object: RoleBinding/read-pods
  empty: [Annotations, Labels]
  needs: Role
