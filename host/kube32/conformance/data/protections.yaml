# The request lists of the area "protections", in the format of requests.yaml.
ingresses:
  - [422, TRY, Ingress, {spec: {tls: [{hosts: [conformance.invalid], secretName: a}]}}]
  - [422, TRY, Ingress, {annotations: {nginx.ingress.kubernetes.io/auth-type: basic, nginx.ingress.kubernetes.io/force-ssl-redirect: "true",
      nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.0/24, ingress.kubernetes.io/auth-url: a}}]
  - [422, TRY, Ingress, {annotations: {traefik.ingress.kubernetes.io/router.middlewares: a, haproxy.org/allow-list: 192.0.2.1}}]
  - [422, TRY, Ingress, {annotations: {networking.gke.io/v1beta1.FrontendConfig: a}}]
  - [422, TRY, Ingress, {annotations: {kubernetes.io/ingress.allow-http: "false"}}]
  - [201, TRY, Ingress, {annotations: {nginx.ingress.kubernetes.io/ssl-redirect: "False", kubernetes.io/ingress.allow-http: "true",
      nginx.ingress.kubernetes.io/cors-allow-origin: "*", traefik.ingress.kubernetes.io/router.entrypoints: web, example.com/author: a}}]
  - [422, TRY, Ingress, {annotations: {nginx.ingress.kubernetes.io/denylist-source-range: 0.0.0.0/0}}]
  - [201, TRY, Ingress, {annotations: {nginx.ingress.kubernetes.io/whitelist-source-range: 0.0.0.0/0}}]
  - [422, TRY, Ingress, {annotations: {example.com/basic-auth: a, example.com/authorization: a, example.com/ip-allowlist: 192.0.2.1}}]
  - [201, TRY, Ingress, {annotations: {example.com/authors: a, example.com/auth: "off", cert-manager.io/cluster-issuer: a}}]
  - [422, TRY, Ingress, {annotations: {sso.example.com/require-login: "true"}}]
  - [422, TRY, Ingress, {annotations: {sso.example.com/enabled: "true", oauth2.example.com/enabled: "true", example.com/saml-idp: a}}]
  - [201, TRY, Ingress, {annotations: {example.com/members-only: "true", espresso.example.com/processor: a, meta.helm.sh/release-name: a}}]
  - [201, ADD, Ingress]
  - [422, EDIT, Ingress/sample, {annotations: {konghq.com/plugins: a}}]
services:
  - [422, TRY, Service, {spec: {type: LoadBalancer}, annotations: {service.beta.kubernetes.io/aws-load-balancer-internal: 0.0.0.0/0}}]
  - [422, TRY, Service, {spec: {type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24]}}]
  - [422, TRY, Service, {spec: {type: LoadBalancer}, annotations: {service.beta.kubernetes.io/load-balancer-source-ranges: 192.0.2.0/24,
      service.beta.kubernetes.io/aws-load-balancer-internal: "true"}}]
  - [201, TRY, Service, {spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, loadBalancerSourceRanges: [0.0.0.0/0]},
      annotations: {service.beta.kubernetes.io/aws-load-balancer-type: nlb}}]
  - [201, TRY, Service, {annotations: {service.beta.kubernetes.io/aws-load-balancer-internal: "true"}}]
containers:
  - [422, TRY, Pod, {container: &probes {livenessProbe: {exec: {command: [a]}}, startupProbe: {grpc: {port: 1}}}}]
  - [422, TRY, Deployment, {container: *probes}]
  - [422, TRY, Pod, {container: {securityContext: &sockets {capabilities: {add: [SOCKETS]}},
      ports: &loopback [{containerPort: 1, hostPort: 7001, hostIP: 127.0.0.1}]}}]
  - [201, TRY, Pod, {container: {securityContext: *sockets, resources: {limits: {kube32.io/sockets: "2"}},
      ports: [{containerPort: 1, hostPort: 7001, hostIP: 0.0.0.0}]}}]
  - [201, TRY, Pod, {container: {ports: *loopback}}]
  - [422, TRY, ServiceAccount, {annotations: {kubernetes.io/enforce-mountable-secrets: "true"}}]
pod-security:
  - [200, PATCH, /api/v1/namespaces/NAMESPACE, {metadata: {labels: {pod-security.kubernetes.io/enforce: baseline}}}]
  - [403, TRY, Pod, {container: {securityContext: *sockets}}]
  - [201, TRY, Pod, {container: {securityContext: {capabilities: {add: [NET_BIND_SERVICE]}}}}]
  - [403, TRY, Pod, {container: &calls {securityContext: {capabilities: {add: [SERVICE_CALL]}}}}]
  - [201, TRY, Pod, {labels: &rules {app.kubernetes.io/component: rules-engine}, container: *calls}]
  - [403, TRY, Pod, {labels: *rules, container: {securityContext: *sockets}}]
  - [403, TRY, Pod, {name: example.com-a, labels: &page {app.kubernetes.io/component: project-page}, container: *calls}]
  - [201, ADD, Pod, {name: page, labels: *page, container: *calls}]
  - [403, EDIT, Pod/page, {labels: {app.kubernetes.io/component: null}}]
  - [200, PATCH, /api/v1/namespaces/NAMESPACE, {metadata: {labels: {pod-security.kubernetes.io/enforce: privileged}}}]
  - [201, TRY, Pod, {container: {securityContext: *sockets}}]
single-pod-claims:
  - [201, ADD, PersistentVolumeClaim, {spec: {accessModes: [ReadWriteOncePod]}}]
  - [201, ADD, Pod, {spec: &mounts {volumes: [{name: data, persistentVolumeClaim: {claimName: sample}}]}}]
  - [403, TRY, Pod, {name: second, spec: *mounts}]
  - [201, TRY, Pod, {name: second}]
