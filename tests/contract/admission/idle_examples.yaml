# For test_idle_fields.py, where a type's required fields or a field's type do not give a valid value.
types:
  Pod: {spec: {}}
  PodSpec: {containers: [{name: main, image: wasm://a}], volumes: [{name: a}]}
  Container: {name: a, image: wasm://a}
  PodTemplateSpec: {metadata: {labels: {a: a}}, spec: {}}
  LabelSelector: {matchLabels: {a: a}}
  JobSpec: {template: {spec: {restartPolicy: Never}}}
  Toleration: {key: a}
  ConfigMapVolumeSource: {name: a}
  ConfigMapProjection: {name: a}
  SecretVolumeSource: {secretName: a}
  SecretProjection: {name: a}
  DownwardAPIVolumeFile: {fieldRef: {fieldPath: metadata.name}}
  PersistentVolumeClaimSpec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: "1"}}, storageClassName: other}
  StorageClass: {provisioner: kube32.io/node}
  ServiceSpec: {type: LoadBalancer, loadBalancerClass: example.com/a, sessionAffinity: ClientIP, ports: [{port: 1}]}
  IngressSpec: {rules: [{host: a}]}
  HTTPIngressPath: {path: /}
  IngressClassSpec: {controller: example.com/a}
  DeviceSpec: {driver: chip-temp, nodeName: a}
  Event: {involvedObject: {}, action: a, reason: a, reportingComponent: a, reportingInstance: a}
  NewEvent: {regarding: {}, eventTime: "2001-02-03T04:05:06.000007Z", action: a, reason: a, type: Normal,
             reportingController: a, reportingInstance: a}
  ObjectReference: {kind: Pod, name: a, namespace: default}
  EventSeries: {count: 2, lastObservedTime: "2001-02-03T04:05:06.000007Z"}
  HTTPGetAction: {path: /}
  CustomResourceDefinition: {metadata: {name: as.example.com}}
  CustomResourceDefinitionSpec:
    group: example.com
    names: {plural: as, kind: A}
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
  CustomResourceConversion: {strategy: None}
  JSONSchemaProps: {type: object}
values:
  HTTPGetAction.scheme: HTTPS
  PodSpec.preemptionPolicy: Never
  Container.restartPolicy: Always
  PersistentVolumeClaimSpec.volumeMode: Block
  ServiceSpec.externalIPs: [192.0.2.1]
  ServiceSpec.loadBalancerSourceRanges: [192.0.2.0/24]
  CustomResourceConversion.strategy: Webhook
  DeviceSpec.idleSeconds: 10
  IngressSpec.tls: [{secretName: a}]
  NewEvent.type: Normal
