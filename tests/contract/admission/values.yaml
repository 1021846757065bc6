# What the generator draws from. `strings` and `keys` are by the name of the field, given as a regular expression.
any_string: ["", a, b, main, data, sample, Bad_Name, "-a", "a.", a.b, a/b, a/b/c, /a, "a b", "é€", "\"\\\n", "1", "..", "a=b"]
strings:
  name: [http, a--b, "80", a-very-long-port-name, X-Header, main, data]
  image: [wasm://echo, wasm://counter, "wasm://embedded/echo:v1", wasm://embedded, wasm://sd/echo, wasm://inline/a, "Example.com/Echo:v2",
          "https://a/echo", "oci://example.invalid/a", "echo@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"]
  generateName: [generated-]
  namespace: [default]
  resourceVersion: ["0", "99999999", x]
  finalizers: [kubernetes, orphan, example.com/keep, kube32.io/checkpoint-in-progress]
  apiVersion: [v1, apps/v1]
  kind: [Event, Pod, Job, Deployment]
  command: [/bin/sh, bash]
  operator: [In, NotIn, Exists, DoesNotExist, Gt, Equal]
  values: ["1", "+1", "-x", sample, "1234567890123456789"]
  key: [app, node.kubernetes.io/not-ready, Example.com/a, a/]
  fieldPath: [metadata.name, metadata.labels, status.podIP, "metadata.labels['a']", "metadata.annotations['']"]
  resource: [limits.cpu, requests.memory]
  ".*[pP]ath(Expr)?": [/, /data, "a:b", ../a, a/../b, /a//b, /a/., /a%2F, /.., f]
  driver: [bme688, switch, chip-temp]
  "cidr|except": [192.0.2.0/25, 192.0.2.1/24, 0.0.0.0/0, 192.0.2.0/33, 192.0.2.0, "2001:db8::/32"]
  policyTypes: [Ingress, Egress]
  scheme: [HTTP, HTTPS]
  "hosts?|externalName": [example.invalid, "*.example.invalid", "a.*.b", 192.0.2.1, "2001:db8::1", example.invalid., "."]
  "clusterIPs?|externalIPs|ip": [None, 10.96.0.1, 10.96.0.0, 10.96.3.4, 10.96.255.255, 10.97.0.1, 10.096.0.2, 1.2.3, 1.2.3.256, "::", "1::2::3",
                                 "::ffff:1.2.3.4", "1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7::", "1:2:3:4:5:6:7", "12345::", ":1::"]
  ipFamilies: [IPv4, IPv6]
  accessModes: [ReadWriteOnce, ReadOnlyMany, ReadWriteMany, ReadWriteOncePod]
  volumeMode: [Block, Filesystem]
  controller: [example.com/a, "example.com/a#", Bad/a]
  managedBy: [kubernetes.io/job-controller]
  restartPolicy: [Always]
  type: [Ready, Initialized, PodScheduled, Complete, Failed, Suspended, InternalIP, ExternalIP, kubernetes.io/tls,
         kubernetes.io/basic-auth, kubernetes.io/service-account-token]
  status: ["True", "False"]
  phase: [Bound, Saved, Saving, Completed, Failed, Succeeded, Running]
  reason: [Completed, NodeLost, SchedulingGated, PodInitializing]
  annotations: ["true", "false", "0", "5", "off", 1ms, 500us, 1.5s, 1m30s, .5h, 1x, 4Ki, 64Ki, 1Gi, Never, Auto, hardware, Discard, "a, b a",
                "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r", 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef]
  labels: [eviction, sample]
keys:
  annotations: [kube32.io/tick-interval, kube32.io/checkpoint-interval, kube32.io/execution-budget, kube32.io/call-timeout, kube32.io/wasm-stack,
                kube32.io/request-bytes, kube32.io/migration, kube32.io/placement, kube32.io/empty-dir, kube32.io/event-topics, kube32.io/topics,
                kube32.io/wasm-sha256, sha256.kube32.io/init, kube32.io/restore-from, kube32.io/keep, kube32.io/may-wait, kube32.io/made-for,
                kube32.io/unknown, kube32.io/core, kube32.io/min-release, kube32.io/i2c-bus-0, kubernetes.io/ingress.class,
                nginx.ingress.kubernetes.io/rewrite-target, kubernetes.io/service-account.name]
  "labels|matchLabels": [app, job-name, batch.kubernetes.io/job-name, kube32.io/trigger, node-role.kubernetes.io/a, kubernetes.io/role,
                         pod-security.kubernetes.io/enforce]
  "limits|requests|capacity|allocatable": [cpu, memory, storage, hugepages-2Mi, example.com/a, kubernetes.io/a, esp32.io/gpio-2]
  ".*[dD]ata": [tls.crt, username, plain, ".", "..a"]
scalars:
  number: [0, 1, -1.5, 2.8, 100]
  bool: [true, false]
  int32: [0, 1, 2, -1, 80, 511, 512, 30080, 30081, 65536, 100001, 2147483647]
  int64: [0, 1, -1, 30, 599, 1280, 67395, 1572864, 2147483648]
  int-or-string: [0, 1, -1, 80, 65536, "", http, "-a", 0%, 00%, 25%, 101%, "1", 112, "0x78", "0x1g"]
  bytes: ["", AAH/, "QQ==", "QQ\n==", QQ, "Q===", "a b"]
  time: &times ["2001-02-03T04:05:06Z", "2024-02-29T23:59:59.123456789+05:30", "1969-12-31T23:59:59.5Z", "0001-01-01T00:00:00+01:00",
                "9999-12-31T23:59:59Z", "2023-02-29T00:00:00Z", "2001-02-03 04:05:06Z", "2001-02-03T04:05:60Z"]
  microtime: *times
  any: [{}, {a: [1]}]
wrong: [null, null, null, true, 1, 1.5, -2147483649, x, [], {}, [null], {a: null}]

# Merged into the conformance suite's sample of the kind, one at random.
variants:
  Pod:
    - &busy_pod
      metadata: {annotations: {kube32.io/checkpoint-interval: 1m}, labels: {app: sample}}
      spec:
        restartPolicy: Always
        initContainers: [{name: init, image: "wasm://counter"}]
        containers:
          - name: main
            image: wasm://echo
            env:
              - {name: A, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
              - {name: B, valueFrom: {secretKeyRef: {name: a, key: a}}}
            envFrom: [{configMapRef: {name: a}}]
            livenessProbe: {tcpSocket: {port: 80}}
            lifecycle: {preStop: {httpGet: {path: /, port: 80, httpHeaders: [{name: a, value: b}]}}}
            resources: {limits: {esp32.io/gpio-2: "1", cpu: "1"}, requests: {esp32.io/gpio-2: "1", cpu: 500m}}
    - spec:
        volumes:
          - {name: data, configMap: {name: a, items: [{key: a, path: f}]}}
          - {name: a, downwardAPI: {items: [{path: f, resourceFieldRef: {containerName: main, resource: limits.cpu}}]}}
          - {name: card, kube32.io/sd: {claim: a}}
          - name: b
            projected:
              sources:
                - {serviceAccountToken: {path: a}}
                - {secret: {name: a, items: [{key: a, path: b}]}}
                - {downwardAPI: {items: [{path: f, fieldRef: {fieldPath: metadata.labels}}]}}
    - metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: a, controller: true}]}
      spec:
        nodeName: a
        activeDeadlineSeconds: 30
        schedulingGates: [{name: a}]
        readinessGates: [{conditionType: Ready}]
        tolerations: [{key: a, value: b, effect: NoExecute, tolerationSeconds: 1}]
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Gt, values: ["1"]}]}]}
            preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: a, operator: Exists}]}}]
  Node: [{metadata: {labels: {node-role.kubernetes.io/b: "", kubernetes.io/role: a}}, spec: {taints: [{key: a, value: b, effect: NoSchedule}]}}]
  ConfigMap: [{immutable: true}]
  Secret: [{immutable: true, type: kubernetes.io/basic-auth, stringData: {username: é}}]
  Checkpoint: [{spec: {action: Move, target: {nodeName: a}}}, {spec: {action: Move, cancel: true}}]
  Service:
    - spec: {type: NodePort, ports: [{name: a, port: 53}, {name: b, port: 53, protocol: UDP}, {name: c, port: 80, nodePort: 30080}]}
    - spec: {type: LoadBalancer, sessionAffinity: ClientIP, externalIPs: [192.0.2.1]}
    - spec: {type: ExternalName, externalName: example.invalid}
    - spec: {type: ClusterIP, clusterIP: None}
    - spec: {type: ClusterIP, clusterIP: 10.96.3.4}
  PersistentVolumeClaim: [{spec: {volumeName: a}}, {metadata: {annotations: {kube32.io/made-for: a}}}]
  Deployment:
    - spec: {template: *busy_pod}
    - spec: {strategy: {type: Recreate}, selector: {matchExpressions: [{key: app, operator: In, values: [sample, a]}, {key: a, operator: DoesNotExist}]}}
    - spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}
  DaemonSet: [{spec: {template: *busy_pod}}, {spec: {updateStrategy: {rollingUpdate: {maxSurge: 10%, maxUnavailable: 0}}}}]
  Job:
    - spec: {completionMode: Indexed, completions: 2, parallelism: 2, backoffLimitPerIndex: 1, maxFailedIndexes: 1}
    - spec: {suspend: false, parallelism: 2, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: a}]}]}}
  Ingress:
    - spec: {defaultBackend: {service: {name: a, port: {name: http}}}}
    - spec: {rules: [{host: a}, {}, {host: b}, {host: c}, {host: d}]}
  Event: [{series: {count: 2, lastObservedTime: "2025-01-01T00:00:00.000000Z"}}]
  Device:
    - spec: {image: "", i2c: {address: 118, mux: {channel: 2}}, config: {heater-c: 320, gas: false}, activation: OnDemand}
    - spec: {image: "", driver: button, pins: {pin: 0}, nodeName: a, nodeSelector: null}
    - spec: {driver: own, i2c: {bus: 1, address: "0x2A"}, pins: {a: 1, b: 2}, memory: 64Ki}
    - spec: {image: "", i2c: {bus: 1, sda: 4, scl: 5}, calibration: {temperature_c: {offset: -1.5}}}
    - spec: {driver: own, calibration: {a: {from: [2.8, 1], to: [0, 100], name: b_pct, unit: "%"}, c: {name: d, unit: °C}}}
  IngressClass: [{spec: {parameters: {apiGroup: a, kind: B, name: c}}}]

# The same for writes to /status.
statuses:
  Pod:
    - conditions: [{type: Ready, status: "True"}]
      podIPs: [{ip: 10.128.0.1}]
      containerStatuses:
        - {name: a, state: {terminated: {exitCode: 0, reason: Completed}}}
        - {name: main, ready: true, restartCount: 2, state: {running: {}}, lastState: {terminated: {finishedAt: "2025-01-01T00:00:00Z"}}}
    - initContainerStatuses: [{name: init, state: {terminated: {exitCode: 0}}}, {name: b, restartCount: 1, state: {waiting: {reason: a}}}]
  Node: [{conditions: [{type: Ready, status: "True"}], addresses: [{type: InternalIP, address: a}], capacity: {example.com/a: "1"}, allocatable: {cpu: "1"}}]
  Checkpoint: [{phase: Saved, sizeBytes: 67395, expiresAt: "2099-01-01T00:00:00Z"}, {phase: Completed}]
  PersistentVolumeClaim: [{phase: Bound, capacity: {storage: 1Mi}, accessModes: [ReadWriteMany, ReadWriteOnce]}]
  Deployment: [{history: [{revision: 1, hash: a, template: *busy_pod}]}]
  Job: [{startTime: "2025-01-01T00:00:00Z", conditions: [{type: Suspended, status: "True"}]}]
  Service: &balanced [{loadBalancer: {ingress: [{ip: 192.0.2.2}, {hostname: a}, {ip: 192.0.2.1}]}}]
  Ingress: *balanced
