# The scenarios of the area "admission", in the format of requests.yaml. A refusal lists every cause, so one row can break several rules.
metadata:
  - [422, TRY, ConfigMap, {name: "a.", labels: {a/b/c: x, /a: x, Bad/a: x, a/: x, "<a*64>": "<a*64>", "-a": "a-"}}]
  - [422, TRY, ConfigMap, {name: "<a*254>", annotations: {"a b": x, Example.COM/A: x}, metadata: {finalizers: [plain, "a b", orphan, example.com/a]}}]
  - [201, TRY, ConfigMap, {name: "a.b-c", labels: {"<a*63>": "<a*63>", a: ""}, metadata: {selfLink: a, generation: 5, deletionGracePeriodSeconds: 1}}]
  - [422, TRY, ConfigMap, {metadata: {ownerReferences: [{apiVersion: v1, kind: Event, name: a, uid: a, controller: true},
      {apiVersion: v1, kind: Pod, name: b, uid: b, controller: true}, {apiVersion: v1, kind: Pod}]}}]
  - [201, TRY, ConfigMap, {name: null, metadata: {generateName: "<a*58>"}}]
  - [400, TRY, ConfigMap, {metadata: {resourceVersion: "1"}}]
  - [422, TRY, Namespace, {name: a.b}]
  - [201, TRY, Namespace, {metadata: {namespace: other}, labels: {pod-security.kubernetes.io/enforce: restricted, a: b}, spec: {finalizers: [example.com/a]}}]
  - [422, TRY, Service, {name: 1a}]
  - [201, ADD, ConfigMap, {metadata: {finalizers: [example.com/FINALIZER]}}]
  - [422, EDIT, ConfigMap/sample, {metadata: {resourceVersion: x}}]
  - [200, EDIT, ConfigMap/sample, {metadata: {resourceVersion: "0", creationTimestamp: "2001-02-03T04:05:06Z", selfLink: a}}]
  - [200, DELETE, ConfigMap/sample]
  - [200, DELETE, ConfigMap/sample]
  - [200, EDIT, ConfigMap/sample, {metadata: {finalizers: null}}]
  - [200, GET, ConfigMap/sample]
types:
  - [400, POST, configmaps, {metadata: 1}]
  - [400, POST, configmaps, {metadata: {name: 1}}]
  - [400, POST, configmaps, {metadata: {name: a, labels: [a]}}]
  - [400, POST, configmaps, {metadata: {name: a, labels: {a: 1}}}]
  - [400, POST, configmaps, {metadata: {name: a, annotations: {a: true}}}]
  - [201, POST, "configmaps?dryRun=All", {metadata: {name: a, labels: {a: null}}, data: {a: null}, binaryData: {b: "QQ\r\n=="}}]
  - [400, POST, configmaps, {metadata: {name: a, finalizers: a}}]
  - [400, POST, configmaps, {metadata: {name: a, finalizers: [1]}}]
  - [400, POST, configmaps, {metadata: {name: a, finalizers: [1], generation: "1"}}]
  - [400, POST, configmaps, {metadata: {name: a, generation: "1"}}]
  - [400, POST, configmaps, '{"metadata":{"name":"a","generation":18446744073709551616}}']
  - [400, POST, configmaps, '{"kind":1,"a":"€€€€aa€€€€"}']
  - [400, POST, configmaps, {apiVersion: 1}]
  - [400, POST, configmaps, {apiVersion: v2, kind: Secret}]
  - [400, POST, configmaps, {kind: Other}]
  - [400, POST, configmaps, " "]
  - [400, TRY, ConfigMap, {binaryData: {a: "Q==="}}]
  - [400, TRY, ConfigMap, {immutable: 1}]
  - [400, TRY, Lease, {spec: {renewTime: today}}]
  - [400, TRY, Lease, {spec: {leaseTransitions: 2147483648}}]
  - [400, TRY, Lease, {spec: {leaseTransitions: 1.5}}]
  - [400, TRY, Event, {firstTimestamp: "2001-02-30T00:00:00Z"}]
  - [400, TRY, Pod, {container: {resources: {limits: {cpu: many}}}}]
  - [400, TRY, Pod, {container: {ports: {a: 1}}}]
  - [400, TRY, Pod, {container: {ports: [1]}}]
  - [400, TRY, Service, {spec: {ports: [{port: 1, targetPort: true}]}}]
  - [400, TRY, Device, {spec: {calibration: {a: {offset: a}}}}]
  - [422, TRY, Pod, {container: {ports: [null], args: [null]}, spec: {restartPolicy: Other}}]
  - [400, POST, "configmaps?fieldValidation=Strict", &twice '{"metadata":{"name":"a","n\u0061me":"b"},"x":[{},{"a":":","a":"\"}"}],"data":{},"data":{}}']
  - [201, POST, "configmaps?dryRun=All", *twice]
  - [201, TRY, Pod, {container: {ports: [{containerPort: 1}, {containerPort: 2, colour: red}]}}]
configuration:
  - [422, TRY, ConfigMap, {data: {".": a, "..a": a, "a b": a, "<a*254>": a, bytes: a}}]
  - [201, ADD, ConfigMap, {immutable: true}]
  - [422, EDIT, ConfigMap/sample, {immutable: false, binaryData: {bytes: null}}]
  - [200, EDIT, ConfigMap/sample, {labels: {a: b}}]
  - [422, TRY, Secret, {type: kubernetes.io/basic-auth, data: {"a b": ""}}]
  - [201, TRY, Secret, {type: kubernetes.io/basic-auth, stringData: {username: é}}]
  - [422, TRY, Secret, {type: kubernetes.io/service-account-token}]
  - [201, TRY, Secret, {type: kubernetes.io/tls, stringData: {tls.crt: a, tls.key: b}}]
  - [201, ADD, Secret, {immutable: true}]
  - [422, EDIT, Secret/sample, {type: other, stringData: {first: changed}}]
  - [422, TRY, Lease, {spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}]
  - [422, TRY, Event, {involvedObject: {namespace: other}}]
  - [422, TRY, Node, {spec: {taints: [{key: "a b", value: "a b", effect: NoSchedule}, {key: a, effect: NoExecute}, {key: a, effect: NoExecute}]}}]
  - [422, TRY, PodDisruptionBudget, {spec: {minAvailable: 101%, maxUnavailable: a, selector: &broken {matchLabels: {"a b": c}, matchExpressions: [
      {key: a, operator: In}, {key: "a b", operator: Exists, values: ["a b"]}, {key: a, operator: Gt, values: ["1"]}]}}}]
  - [422, TRY, PodDisruptionBudget, {spec: {minAvailable: -1}}]
  - [201, TRY, PodDisruptionBudget, {spec: {minAvailable: null, maxUnavailable: 100%}}]
pod-annotations:
  - [422, TRY, Pod, {annotations: {kube32.io/tick-interval: "0", kube32.io/execution-budget: soon, kube32.io/min-release: new, kube32.io/wasm-stack: "1",
      kube32.io/request-bytes: many, kube32.io/empty-dir: a, kube32.io/hold-outputs: a, kube32.io/restore-from: "a b"}}]
  - [422, TRY, Pod, {annotations: {kube32.io/wasm-stack: 1Gi, kube32.io/event-topics: "<a*300>", kube32.io/execution-budget: 0ms}}]
  - [422, TRY, Pod, {annotations: {kube32.io/topics: a, kube32.io/call-timeout: 1s, kube32.io/wasm: AGFzbQEAAAA=}}]
  - [422, TRY, Pod, {annotations: {kube32.io/event-topics: "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D,E,F,G,H,I,J,K,L,M,N,O,P,Q,R,S,T,U,V,W,X,Y,Z,0,1,2,3,4,5,6,7,8,9,aa,ab,ac"}}]
  - [201, TRY, Pod, {annotations: {kube32.io/event-topics: "<a,*100>", kube32.io/tick-interval: "100", kube32.io/execution-budget: "off", kube32.io/wasm-stack: 16Ki,
      kube32.io/hold-outputs: "true", example.com/a: b}}]
  - [201, TRY, Pod, {annotations: {kube32.io/min-release: "0.1", kube32.io/execution-budget: "5", kube32.io/migration: Auto,
      kube32.io/checkpoint-interval: 1m, kube32.io/core: "1", kube32.io/unknown: a}}]
  - [422, TRY, Pod, {annotations: {kube32.io/i2c-device: addr=0x80}}]
  - [422, TRY, Pod, {annotations: {kube32.io/uart-1: speed=1}, container: {resources: {limits: {esp32.io/uart-1: "1"}}}}]
  - [422, TRY, Deployment, {spec: {template: {metadata: {annotations: {kube32.io/rmt-tx: pin=a}}}}, container: {resources: {limits: {esp32.io/rmt-tx: "1"}}}}]
  - [422, TRY, Deployment, {annotations: {kube32.io/migration: Auto, kube32.io/event-topics: a}}]
  - [422, TRY, Pod, {container: {image: "wasm://inline/a"}}]
  - [201, ADD, Pod, {annotations: {kube32.io/unknown: a}, spec: {hostNetwork: true}}]
  - [200, EDIT, Pod/sample, {annotations: {kube32.io/other: a}}]
containers:
  - [422, TRY, Pod, {container: {name: "a b", image: "", envFrom: [{}, {prefix: "a=b", configMapRef: {}, secretRef: {name: a}}], env: [{name: "a=b"},
      {name: A, value: a, valueFrom: {fieldRef: {fieldPath: other}}}, {name: B, valueFrom: {}},
      {name: C, valueFrom: {configMapKeyRef: {key: a}, resourceFieldRef: {resource: other}}}, {name: D, valueFrom: {fieldRef: {fieldPath: "metadata.labels['']"}}}]}}]
  - [422, TRY, Pod, {container: {volumeMounts: [{name: other, mountPath: /a, subPath: /a}, {name: data, mountPath: /a, subPathExpr: a/../b}, {name: data, mountPath: "a:b"}]}}]
  - [422, TRY, Pod, {container: {ports: [{name: a-very-long-port-name, containerPort: 0}, {name: "A--1-", containerPort: 1, hostPort: 65536},
      {name: http, containerPort: 2}, {name: http, containerPort: 3, hostPort: 1}]}}]
  - [422, TRY, Pod, {container: {resources: {limits: {cpu: "-1", other: "1", example.com/a: 500m, example.com/b: "2", "a b": "1"},
      requests: {memory: 65Ki, example.com/b: "1", example.com/c: "1", esp32.io/gpio-1: "1", kubernetes.io/a: "1", hugepages-2Mi: "1"}}}}]
  - [422, TRY, Pod, {container: {restartPolicy: Always}, spec: {ephemeralContainers: [{name: a, image: a}],
      initContainers: [{name: main, image: a, restartPolicy: Always, lifecycle: {preStop: {sleep: {seconds: 1}}}, livenessProbe: {tcpSocket: {port: 1}}}]}}]
  - [422, TRY, Pod, {container: {
      readinessProbe: {httpGet: {port: "a b", scheme: FTP, httpHeaders: [{name: "a b", value: a}]}, tcpSocket: {port: 1}, terminationGracePeriodSeconds: 1, periodSeconds: -1},
      livenessProbe: {tcpSocket: {port: 0}, terminationGracePeriodSeconds: 0, successThreshold: 2}, startupProbe: {},
      lifecycle: {postStart: {}, preStop: {httpGet: {port: 70000}}}}}]
  - [201, TRY, Pod, {container: {command: [/bin/sh], livenessProbe: {tcpSocket: {port: 1}, terminationGracePeriodSeconds: 1}, readinessProbe: {successThreshold: 2},
      env: [{name: A, valueFrom: {fieldRef: {fieldPath: "metadata.labels['a']"}}}, {name: B, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}],
      envFrom: [{secretRef: {name: a}}], resources: {requests: {cpu: 100m}}, stdin: true}, spec: {serviceAccount: default}}]
  - [201, TRY, Pod, {container: {command: [/bin/other], resources: null}, spec: {tolerations: [{operator: Exists}]}}]
  - [403, TRY, Pod, {spec: {serviceAccountName: absent}}]
volumes-and-scheduling:
  - [422, TRY, Pod, {spec: {volumes: [{name: data, emptyDir: {sizeLimit: "-1"}, secret: {secretName: a}}, {name: data, secret: {defaultMode: 512}},
      {name: "a b", configMap: {items: [{key: a, path: /a, mode: -1}]}}, {name: c, persistentVolumeClaim: {claimName: "a b"}}]}}]
  - [422, TRY, Pod, {spec: {volumes: [{name: data, downwardAPI: {items: [{path: a}, {path: b, fieldRef: {fieldPath: spec.nodeName}},
      {path: c, resourceFieldRef: {resource: limits.cpu}}, {path: d, fieldRef: {fieldPath: metadata.name}, resourceFieldRef: {resource: limits.cpu}}]}}]}}]
  - [422, TRY, Pod, {spec: {volumes: [{name: data, projected: {sources: [{}, {clusterTrustBundle: {path: a}}, {secret: {items: [{key: a, path: a}]}},
      {configMap: {name: a, items: [{key: a, path: a}]}}, {serviceAccountToken: {path: a, expirationSeconds: 599}}, {serviceAccountToken: {path: ../b}}]}}]}}]
  - [201, TRY, Pod, {spec: {volumes: [{name: data}, {name: a, hostPath: {path: /a}}, {name: b, kube32.io/sd: {claim: a}}, {name: c, secret: {secretName: a, defaultMode: 511}},
      {name: d, projected: {sources: [{serviceAccountToken: {path: a}}, {downwardAPI: {items: [{path: b, fieldRef: {fieldPath: metadata.labels}}]}}]}},
      {name: e, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}}}]}}]
  - [422, TRY, Pod, {spec: {tolerations: [{value: a}, {key: "a b", operator: Exists, value: a}, {key: a, value: "a b"}, {key: a, tolerationSeconds: 1}],
      nodeSelector: {"a b": c}, readinessGates: [{conditionType: "a b"}]}}]
  - [422, TRY, Pod, {spec: {terminationGracePeriodSeconds: -1, activeDeadlineSeconds: 0, nodeName: "a b", priorityClassName: "a b", hostname: a.b, subdomain: a.b}}]
  - [422, TRY, Pod, {spec: {affinity: {nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: "a b", operator: In}, {key: a, operator: Gt, values: ["+-1"]},
        {key: a, operator: Lt, values: ["1", "2"]}, {key: a, operator: Lt, values: ["-1"]}, {key: a, operator: Gt, values: ["+1"]}]}]},
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 101, preference: {matchExpressions: [{key: a, operator: Exists, values: [a]}]}}]}}}}]
pod-updates:
  - [201, ADD, Pod, {spec: {activeDeadlineSeconds: 1000, schedulingGates: [{name: a}, {name: b}], tolerations: [{key: a, operator: Exists}]}}]
  - [422, EDIT, Pod/sample, {spec: {activeDeadlineSeconds: 1001, tolerations: [], schedulingGates: [{name: c}], hostname: a}}]
  - [200, EDIT, Pod/sample, {spec: {activeDeadlineSeconds: 999, schedulingGates: [{name: b}]}}]
  - [200, EDIT, Pod/sample, {status: {phase: Running}}]
  - [422, EDIT, Pod/sample, {annotations: {kube32.io/wasm-sha256: "<g*64>"}}]
  - [200, EDIT, Pod/sample/status, {labels: {a: b}, spec: {hostname: a}, status: {message: a}}]
  - [200, EDIT, Pod/sample, [{op: replace, path: /spec/containers/0/image, value: other}], {Content-Type: application/json-patch+json}]
services:
  - [422, TRY, Service, {spec: {ports: null, selector: {"a b": c}, sessionAffinity: ClientIP, sessionAffinityConfig: {clientIP: {timeoutSeconds: 86401}}}}]
  - [422, TRY, Service, {spec: {ports: [{port: 0, targetPort: "a b"}, {name: a, port: 1, nodePort: 30000}, {name: a, port: 1, targetPort: 65536}]}}]
  - [422, TRY, Service, {spec: {type: NodePort, clusterIP: None, ports: [{name: a, port: 1, nodePort: 30000}, {name: b, port: 2, nodePort: 30000}]}}]
  - [422, TRY, Service, {spec: {type: NodePort, ports: [{name: a, port: 1, nodePort: 29999}, {name: b, port: 2, nodePort: 32768}]}}]
  - [422, TRY, Service, {spec: {clusterIP: 192.0.2.1}}]
  - [422, TRY, Service, {spec: {clusterIP: 10.96.0.1}}]
  - [422, TRY, Service, {spec: {clusterIP: 192.0.2.1, clusterIPs: [a, "2001:db8::1"], ipFamilyPolicy: RequireDualStack, ipFamilies: [IPv6, Other]}}]
  - [422, TRY, Service, {spec: {externalIPs: [192.0.2, 192.0.2.256, 192.0.2.01, 192.0.2.1.1, "::", "1::2::3", "::ffff:192.0.2.1", "1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7::",
      "1:2:3:4:5:6:7", "12345::", ":1::", "1:"]}}]
  - [422, TRY, Service, {spec: {loadBalancerClass: a, allocateLoadBalancerNodePorts: true, loadBalancerSourceRanges: [a], externalTrafficPolicy: Local}}]
  - [422, TRY, Service, {spec: {type: ExternalName, clusterIP: None}}]
  - [422, TRY, Service, {spec: {type: ExternalName, externalName: "a b"}}]
  - [201, TRY, Service, {spec: {type: ExternalName, externalName: example.invalid., ports: null}}]
  - [201, TRY, Service, {spec: {clusterIP: None, ports: null, sessionAffinityConfig: {}}}]
  - [201, TRY, Service, {spec: {type: LoadBalancer, allocateLoadBalancerNodePorts: false, loadBalancerClass: example.com/a, sessionAffinity: ClientIP}}]
  - [201, ADD, Service, {spec: {type: LoadBalancer, ports: [&tcp {name: a, port: 53}, &udp {name: b, port: 53, protocol: UDP}]}}]
  - [200, EDIT, Service/sample, {spec: {type: ClusterIP}}]
  - [200, EDIT, Service/sample, {spec: {type: NodePort, clusterIP: null, clusterIPs: null, ports: [*tcp, *udp, {name: c, port: 80}]}}]
  - [200, EDIT, Service/sample, {spec: {type: ExternalName, externalName: example.invalid}}]
  - [422, EDIT, Service/sample, {spec: {clusterIP: 192.0.2.1}}]
ingresses:
  - [422, TRY, Ingress, {spec: {rules: null, ingressClassName: "a b"}, annotations: {kubernetes.io/ingress.class: a}}]
  - [422, TRY, Ingress, {spec: {defaultBackend: {}, tls: [{hosts: [192.0.2.1, "a.*.b", "*.a"], secretName: "a b"}], rules: [{host: "a b", http: {paths: [
      {path: a, pathType: Exact, backend: {service: {name: 1a}}},
      {path: "/a//b/./c/..", pathType: Prefix, backend: {service: {name: a, port: {name: a, number: 1}}}},
      {path: "/a//b", pathType: ImplementationSpecific, backend: {service: {name: a, port: {number: 65536}}}},
      {pathType: ImplementationSpecific, backend: {service: {name: a, port: {name: "a b"}}, resource: {kind: A, name: a}}}]}}]}}]
  - [201, TRY, Ingress, {annotations: {kubernetes.io/ingress.class: a, nginx.ingress.kubernetes.io/rewrite-target: /}}]
  - [422, TRY, IngressClass, {spec: {controller: a}}]
  - [422, TRY, IngressClass, {spec: {controller: "Bad/a#"}}]
  - [422, TRY, IngressClass, {spec: {controller: "a/<a*250>"}}]
  - [201, ADD, IngressClass]
  - [422, EDIT, IngressClass/NAMESPACE-sample, {spec: {controller: example.com/other}}]
  - [201, TRY, Ingress]
network-policies:
  - [422, TRY, NetworkPolicy, {spec: {policyTypes: [Other], egress: [{ports: [{port: "a b", endPort: 1}, {endPort: 1}, {port: 0}, {port: 2, endPort: 1}, {port: 1, endPort: 65536}]}]}}]
  - [422, TRY, NetworkPolicy, {spec: {ingress: [{from: [{}, {podSelector: {}, ipBlock: {cidr: 192.0.2.0/33}}, {namespaceSelector: {matchLabels: {"a b": c}}},
      {ipBlock: {cidr: 192.0.2.0/25, except: [192.0.2.128/25, 192.0.2.0/25, a]}}]}]}}]
  - [422, TRY, NetworkPolicy, {spec: {podSelector: *broken}}]
  - [201, TRY, NetworkPolicy, {spec: {podSelector: null, egress: null}}]
  - [201, TRY, NetworkPolicy, {spec: {policyTypes: [Egress]}}]
claims:
  - [422, TRY, PersistentVolumeClaim, {spec: {accessModes: null, resources: null, storageClassName: "a b", volumeMode: Other}}]
  - [422, TRY, PersistentVolumeClaim, {spec: {accessModes: [ReadWriteOncePod, Other], resources: {requests: {storage: "0"}}}}]
  - [201, ADD, PersistentVolumeClaim, {spec: {storageClassName: other}}]
  - [422, EDIT, PersistentVolumeClaim/sample, {spec: {resources: {requests: {storage: 2Mi}}}}]
  - [200, SET, PersistentVolumeClaim/sample, {spec: {volumeName: a}}]
  - [422, EDIT, PersistentVolumeClaim/sample, {spec: {volumeName: b}}]
  - [422, EDIT, PersistentVolumeClaim/sample, {spec: {storageClassName: changed}}]
  - [200, SET, PersistentVolumeClaim/sample/status, {status: {phase: Bound, capacity: {storage: 1Mi}}}]
  - [200, EDIT, PersistentVolumeClaim/sample, {spec: {resources: {requests: {storage: 2Mi}}}}]
  - [422, EDIT, PersistentVolumeClaim/sample, {spec: {resources: {requests: {storage: 1Ki}}}}]
  - [201, ADD, PersistentVolumeClaim, {name: implicit, annotations: {kube32.io/made-for: a}}]
  - [200, EDIT, PersistentVolumeClaim/implicit, {spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Ki}}}}]
workloads:
  - [422, TRY, Deployment, {spec: {selector: {matchLabels: null}, replicas: -1, minReadySeconds: 600, strategy: {type: Recreate, rollingUpdate: {}},
      template: {metadata: {annotations: {"a b": c}}, spec: {restartPolicy: Never, activeDeadlineSeconds: 1}}}}]
  - [422, TRY, Deployment, {spec: {selector: {matchLabels: {app: other}}, strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 00%}}}}]
  - [422, TRY, Deployment, {spec: {selector: {matchExpressions: [{key: app, operator: NotIn, values: [sample]}]}}}]
  - [422, TRY, Deployment, {spec: {selector: *broken}, container: {image: "wasm://inline/a"}}]
  - [201, TRY, Deployment, {spec: {selector: {matchExpressions: [{key: a, operator: DoesNotExist}, {key: app, operator: Exists}]}, strategy: {rollingUpdate: {maxSurge: 0}}},
      container: {resources: {limits: {esp32.io/gpio-1: "1"}}}}]
  - [201, ADD, Deployment]
  - [422, EDIT, Deployment/sample, {spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}}}}]
  - [422, EDIT, Deployment/sample, {spec: {template: {spec: {containers: [{name: a, image: "wasm://inline/a"}]}}}}]
  - [422, TRY, DaemonSet, {spec: {updateStrategy: {rollingUpdate: {maxSurge: 1}}}}]
  - [422, TRY, DaemonSet, {spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 0}}}}]
  - [201, TRY, DaemonSet, {spec: {updateStrategy: {type: OnDelete}}}]
jobs:
  - [422, TRY, Job, {spec: {manualSelector: true, parallelism: -1, maxFailedIndexes: 1, successPolicy: {rules: [{succeededCount: 1}]}, template: {spec: {restartPolicy: Always}}}}]
  - [422, TRY, Job, {spec: {completionMode: Indexed, parallelism: 100001, podFailurePolicy: {}, template: {metadata: {labels: {batch.kubernetes.io/job-name: other}}, spec: {restartPolicy: OnFailure}}}}]
  - [422, TRY, Job, {spec: {template: null}}]
  - [422, TRY, Job, {container: {image: "wasm://inline/a"}}]
  - [201, TRY, Job, {labels: {a: b}, spec: {podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: a}]}]}}}]
  - [201, TRY, Job, {spec: {manualSelector: true, selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}}}}]
  - [201, ADD, Job]
  - [422, EDIT, Job/sample, {spec: {completions: 2, completionMode: Indexed, template: {spec: {hostname: a}}}}]
  - [200, EDIT, Job/sample, {spec: {template: {spec: {nodeSelector: {a: b}}}}}]
  - [201, ADD, Job, {name: indexed, spec: {suspend: false, managedBy: example.com/other, completionMode: Indexed, completions: 2, backoffLimitPerIndex: 1}}]
  - [422, EDIT, Job/indexed, {spec: {completions: 3, template: {spec: {nodeSelector: {a: b}}}}}]
  - [200, EDIT, Job/indexed, {spec: {completions: 3, parallelism: 3}}]
checkpoints:
  - [422, TRY, Checkpoint, {annotations: {kube32.io/keep: a, kube32.io/may-wait: "true"}, spec: {podName: "a b", containerName: a.b, cancel: true,
      target: {nodeName: "a b", nodeSelector: {"a b": c}}}}]
  - [201, TRY, Checkpoint, {spec: {action: Move, cancel: true, target: {nodeName: a}}}]
  - [201, ADD, Checkpoint]
  - [422, EDIT, Checkpoint/sample, {spec: {podName: other}}]
  - [200, EDIT, Checkpoint/sample/status, {labels: {a: b}, status: {phase: Saving}}]
devices:
  - [422, TRY, Device, {name: "<a*58>", spec: {nodeName: "a b", driver: "a b", memory: "0", intervalMs: 1, pins: {"a b": 49}, config: {"a b": {}}}}]
  - [422, TRY, Device, {spec: {image: null, driver: other, nodeSelector: null}}]
  - [422, TRY, Device, {spec: {image: null, driver: switch, i2c: {address: 8}, pins: {other: 1}, uart: {tx: 1}, python: AAAA, inputs: [a], adc: {"a b": 11}}}]
  - [422, TRY, Device, {spec: {i2c: {address: 120, mux: {address: 8, channel: 0}, sda: 1}}}]
  - [422, TRY, Device, {spec: {i2c: {address: 112, mux: {channel: 0}, sda: 1, scl: 1}}}]
  - [422, TRY, Device, {spec: {i2c: {address: "0x1g"}, uart: {port: 0, baud: 1, rx: 1}}}]
  - [422, TRY, Device, {spec: {driver: analog, pins: {pin: 11}, calibration: {other: {offset: 1}, voltage_v: {from: [1, 1], valid: [1], name: voltage_v}}}}]
  - [422, TRY, Device, {spec: {driver: own, calibration: {"a b": {from: [1, 2], to: [1, 2, 3], name: "a b", unit: "\""}, c: {unit: "<a*40>"}}}}]
  - [201, TRY, Device, {spec: {image: null, i2c: {address: 118, sda: 46, scl: 45}, config: {heater-c: 320, gas: false}, calibration: {temperature_c: {valid: [0.5, 3]}}}}]
  - [201, TRY, Device, {spec: {driver: own, uart: {port: 2, tx: 17, rx: 18, baud: 2400}, adc: {a: 1}, inputs: [air], pins: {a: 4, b: 45}, memory: 8Ki}}]
  - [201, TRY, Device, {spec: {image: null, driver: button, pins: {pin: 0}}}]
  - [201, TRY, Device, {spec: {image: null, driver: button, pins: {pin: 0}, config: {class: door}}}]
