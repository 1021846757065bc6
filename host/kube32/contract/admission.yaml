# Constant data of admission. Defaults that differ by profile are in limits.yaml; enums that OpenAPI shows are in schemas/.

# Values of fields that an object leaves out.
defaults:
  pod_spec: {restartPolicy: Always, dnsPolicy: ClusterFirst}
  pod: {enableServiceLinks: true, priority: 0, preemptionPolicy: PreemptLowerPriority}   # not of templates
  container: {imagePullPolicy: IfNotPresent, terminationMessagePath: /dev/termination-log, terminationMessagePolicy: File}
  probe: {timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3}   # also in place of 0
  http_get: {path: /, scheme: HTTP}
  file_volume: {defaultMode: 420}
  service: {type: ClusterIP, sessionAffinity: None}
  client_ip: {timeoutSeconds: 10800}
  deployment_rolling: {maxUnavailable: 25%, maxSurge: 25%}
  daemon_rolling: {maxUnavailable: 1, maxSurge: 0}
  daemon_status: {currentNumberScheduled: 0, desiredNumberScheduled: 0, numberMisscheduled: 0, numberReady: 0}
  job: {parallelism: 1, suspend: false, manualSelector: false, completionMode: NonIndexed}
  budget_status: {disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0}

lists:
  standard_finalizers: [foregroundDeletion, kubernetes, orphan]
  standard_resources: [cpu, memory, ephemeral-storage]
  env_field_paths: [metadata.name, metadata.namespace, metadata.uid, spec.nodeName, spec.serviceAccountName,
                    status.hostIP, status.hostIPs, status.podIP, status.podIPs]
  file_field_paths: [metadata.name, metadata.namespace, metadata.uid, metadata.labels, metadata.annotations]
  resource_fields: [limits.cpu, limits.ephemeral-storage, limits.memory, requests.cpu, requests.ephemeral-storage, requests.memory]
  env_value_sources: [fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef, fileKeyRef]
  probes: [livenessProbe, readinessProbe, startupProbe]
  probe_handlers: [exec, httpGet, tcpSocket, grpc, sleep]
  probe_counts: [initialDelaySeconds, timeoutSeconds, periodSeconds, successThreshold, failureThreshold]
  file_volumes: [configMap, secret, downwardAPI, projected]
  projections: [secret, configMap, downwardAPI, serviceAccountToken]
  shells: [sh, ash, bash, dash, zsh]
  access_modes: [ReadOnlyMany, ReadWriteMany, ReadWriteOnce, ReadWriteOncePod]
  job_immutable: [selector, completionMode, podFailurePolicy, backoffLimitPerIndex, managedBy, successPolicy]
  ingress_path_parts: ["//", /./, /../, "%2f", "%2F"]
  ingress_path_ends: [/.., /.]
  unsupported_probes: [exec, grpc]
  # An annotation of an Ingress or a LoadBalancer Service restricts access if its key contains a word of
  # `proxy_words`, and the part after the slash contains one of `guard_words` and none of `guard_exceptions`.
  # With a value of `open_values` it asks for nothing, nor with 0.0.0.0/0 if its name has one of `allow_list_words`.
  # Any other key, such as that of an unknown controller, restricts access if it contains one of `access_words` after a
  # dot has been put before it. There, "author" is not "auth". Case is ignored.
  access_words: [auth, oidc, jwt, api-key, apikey, allowlist, allow-list, denylist, deny-list, blocklist, whitelist, blacklist, source-range,
                 login, signin, sign-in, .sso, /sso, -sso, saml, ldap, htpasswd, mtls, client-cert, require-, restrict, access-polic, access-list, allowed-]
  # The starts of the annotations that only record something. Every other annotation of such an object gets a warning.
  record_annotations: [kubectl.kubernetes.io/, kubernetes.io/ingress.class, kubernetes.io/description, kubernetes.io/change-cause, meta.helm.sh/]
  proxy_words: [ingress, load-balancer, loadbalancer, nginx, haproxy, traefik, konghq, contour, apisix, zalando, openshift,
                gke.io, higress, ngrok, cilium, f5.com, citrix]
  guard_words: [auth, oidc, jwt, api-key, apikey, satisfy,
                allow, deny, block, whitelist, blacklist, source-range, cidr, firewall, internal, private, scheme, load-balancer-type, limit,
                ssl, tls, https, hsts, cert, protocol, entrypoint, listen-ports, frontendconfig, redirect,
                snippet, middleware, plugin, filter, predicate, polic, waf, security, protect]
  guard_exceptions: [cors, proxy-redirect, proxy-protocol, health, aws-load-balancer-type, affinity]
  open_values: ["false", "off", http, tcp, web, internet-facing, external]
  allow_list_words: [allow, whitelist, load-balancer-source-range, inbound-cidrs]

# The keys that a Secret of each type must have.
secret_keys:
  kubernetes.io/tls: [tls.crt, tls.key]
  kubernetes.io/ssh-auth: [ssh-privatekey]
  kubernetes.io/dockercfg: [.dockercfg]
  kubernetes.io/dockerconfigjson: [.dockerconfigjson]

# Every cluster has this Service, with the first address of service_cidr.
api_service:
  metadata: {name: kubernetes, namespace: default, labels: {component: apiserver, provider: kubernetes}}
  spec: {ports: [{name: https, port: 443, targetPort: 6443}]}

# A Checkpoint's phase only moves to a higher step: a late request must not reopen what is over.
checkpoint_steps: {Pending: 0, Saving: 1, Moving: 2, Saved: 3, Completed: 4, Failed: 4}
