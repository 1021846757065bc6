# Volumes of a Pod. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Volume:
    doc: "A set of files that containers mount. Kube32 supports configMap, secret, projected, downwardAPI, emptyDir and node storage, which prevents migration."
    fields:
      awsElasticBlockStore: {type: AWSElasticBlockStoreVolumeSource, idle: a container that mounts this type of volume cannot start}
      azureDisk: {type: AzureDiskVolumeSource, idle: a container that mounts this type of volume cannot start}
      azureFile: {type: AzureFileVolumeSource, idle: a container that mounts this type of volume cannot start}
      cephfs: {type: CephFSVolumeSource, idle: a container that mounts this type of volume cannot start}
      cinder: {type: CinderVolumeSource, idle: a container that mounts this type of volume cannot start}
      configMap: {type: ConfigMapVolumeSource, doc: "A ConfigMap's keys as read-only files."}
      csi: {type: CSIVolumeSource, doc: A volume of the driver kube32.io/sd.}
      downwardAPI: {type: DownwardAPIVolumeSource, doc: Fields of the pod as files.}
      emptyDir: {type: EmptyDirVolumeSource, doc: Writable files that are deleted with the pod.}
      ephemeral: {type: EphemeralVolumeSource, doc: A claim that is created and deleted with the pod.}
      fc: {type: FCVolumeSource, idle: a container that mounts this type of volume cannot start}
      flexVolume: {type: FlexVolumeSource, doc: A volume of the driver kube32.io/sd.}
      flocker: {type: FlockerVolumeSource, idle: a container that mounts this type of volume cannot start}
      gcePersistentDisk: {type: GCEPersistentDiskVolumeSource, idle: a container that mounts this type of volume cannot start}
      gitRepo: {type: GitRepoVolumeSource, idle: a container that mounts this type of volume cannot start}
      glusterfs: {type: GlusterfsVolumeSource, idle: a container that mounts this type of volume cannot start}
      hostPath: {type: HostPathVolumeSource, idle: a container that mounts this type of volume cannot start}
      image: {type: ImageVolumeSource, idle: a container that mounts this type of volume cannot start}
      iscsi: {type: ISCSIVolumeSource, idle: a container that mounts this type of volume cannot start}
      kube32.io/sd: {type: SdVolumeSource, doc: "An alias for persistentVolumeClaim, which is how it is stored."}
      name: {type: "string!", doc: "Name of the volume, unique in the pod."}
      nfs: {type: NFSVolumeSource, idle: a container that mounts this type of volume cannot start}
      persistentVolumeClaim: {type: PersistentVolumeClaimVolumeSource, doc: A claim on node storage. The pod cannot migrate.}
      photonPersistentDisk: {type: PhotonPersistentDiskVolumeSource, idle: a container that mounts this type of volume cannot start}
      portworxVolume: {type: PortworxVolumeSource, idle: a container that mounts this type of volume cannot start}
      projected: {type: ProjectedVolumeSource, doc: Several sources in one volume.}
      quobyte: {type: QuobyteVolumeSource, idle: a container that mounts this type of volume cannot start}
      rbd: {type: RBDVolumeSource, idle: a container that mounts this type of volume cannot start}
      scaleIO: {type: ScaleIOVolumeSource, idle: a container that mounts this type of volume cannot start}
      secret: {type: SecretVolumeSource, doc: "A Secret's keys as read-only files."}
      storageos: {type: StorageOSVolumeSource, idle: a container that mounts this type of volume cannot start}
      vsphereVolume: {type: VsphereVirtualDiskVolumeSource, idle: a container that mounts this type of volume cannot start}
  SdVolumeSource:
    fields:
      claim: {type: "string!", doc: "Name of the claim: claimName of persistentVolumeClaim."}
  AWSElasticBlockStoreVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      partition: {type: int32, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      volumeID: {type: "string!", doc: Not supported.}
  AzureDiskVolumeSource:
    fields:
      cachingMode: {type: string, doc: Not supported.}
      diskName: {type: "string!", doc: Not supported.}
      diskURI: {type: "string!", doc: Not supported.}
      fsType: {type: string, doc: Not supported.}
      kind: {type: string, doc: Kind of the object.}
      readOnly: {type: bool, doc: Not supported.}
  AzureFileVolumeSource:
    fields:
      readOnly: {type: bool, doc: Not supported.}
      secretName: {type: "string!", doc: Not supported.}
      shareName: {type: "string!", doc: Not supported.}
  CephFSVolumeSource:
    fields:
      monitors: {type: "[string]!", doc: Not supported.}
      path: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretFile: {type: string, doc: Not supported.}
      secretRef: {type: LocalObjectReference, doc: Not supported.}
      user: {type: string, doc: Not supported.}
  CinderVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretRef: {type: LocalObjectReference, doc: Not supported.}
      volumeID: {type: "string!", doc: Not supported.}
  ConfigMapVolumeSource:
    doc: "A ConfigMap's keys as read-only files."
    fields:
      defaultMode: {type: int32, doc: Permissions of the files., idle: files have no modes or owners, idle_unless: [420]}
      defaultUser: {type: int64, idle: files have no modes or owners}
      items: {type: "[KeyToPath]", doc: Keys and their paths; all keys if unset.}
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  CSIVolumeSource:
    fields:
      driver: {type: "string!", doc: The driver.}
      fsType: {type: string, idle: the driver kube32.io/sd has no settings}
      nodePublishSecretRef: {type: LocalObjectReference, idle: the driver kube32.io/sd has no settings}
      readOnly: {type: bool, doc: Whether it is read only.}
      volumeAttributes: {type: "{string}", doc: Settings of the driver., idle: the driver kube32.io/sd has no settings}
  DownwardAPIVolumeSource:
    fields:
      defaultMode: {type: int32, doc: Permissions of the files., idle: files have no modes or owners, idle_unless: [420]}
      defaultUser: {type: int64, idle: files have no modes or owners}
      items: {type: "[DownwardAPIVolumeFile]", doc: The files.}
  EmptyDirVolumeSource:
    doc: Writable files that are deleted with the pod.
    fields:
      medium: {type: string, idle: the node chooses the medium}
      mode: {type: int32, idle: files have no modes or owners}
      sizeLimit: {type: quantity, doc: Maximum size of the volume.}
  EphemeralVolumeSource:
    fields:
      volumeClaimTemplate: {type: PersistentVolumeClaimTemplate, doc: Template of the claim.}
  FCVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      lun: {type: int32, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      targetWWNs: {type: "[string]", doc: Not supported.}
      wwids: {type: "[string]", doc: Not supported.}
  FlexVolumeSource:
    fields:
      driver: {type: "string!", doc: The driver.}
      fsType: {type: string, idle: the driver kube32.io/sd has no settings}
      options: {type: "{string}", doc: Settings of the driver., idle: the driver kube32.io/sd has no settings}
      readOnly: {type: bool, doc: Whether it is read only.}
      secretRef: {type: LocalObjectReference, idle: the driver kube32.io/sd has no settings}
  FlockerVolumeSource:
    fields:
      datasetName: {type: string, doc: Not supported.}
      datasetUUID: {type: string, doc: Not supported.}
  GCEPersistentDiskVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      partition: {type: int32, doc: Not supported.}
      pdName: {type: "string!", doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
  GitRepoVolumeSource:
    fields:
      directory: {type: string, doc: Not supported.}
      repository: {type: "string!", doc: Not supported.}
      revision: {type: string, doc: Not supported.}
  GlusterfsVolumeSource:
    fields:
      endpoints: {type: "string!", doc: Not supported.}
      path: {type: "string!", doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
  HostPathVolumeSource:
    fields:
      path: {type: "string!", doc: Not supported.}
      type: {type: string, doc: Not supported.}
  ImageVolumeSource:
    fields:
      pullPolicy: {type: string, doc: Not supported.}
      reference: {type: string, doc: Not supported.}
  ISCSIVolumeSource:
    fields:
      chapAuthDiscovery: {type: bool, doc: Not supported.}
      chapAuthSession: {type: bool, doc: Not supported.}
      fsType: {type: string, doc: Not supported.}
      initiatorName: {type: string, doc: Not supported.}
      iqn: {type: "string!", doc: Not supported.}
      iscsiInterface: {type: string, doc: Not supported.}
      lun: {type: "int32!", doc: Not supported.}
      portals: {type: "[string]", doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretRef: {type: LocalObjectReference, doc: Not supported.}
      targetPortal: {type: "string!", doc: Not supported.}
  NFSVolumeSource:
    fields:
      path: {type: "string!", doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      server: {type: "string!", doc: Not supported.}
  PersistentVolumeClaimVolumeSource:
    fields:
      claimName: {type: "string!", doc: Name of the claim.}
      readOnly: {type: bool, doc: Whether it is read only.}
  PhotonPersistentDiskVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      pdID: {type: "string!", doc: Not supported.}
  PortworxVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      volumeID: {type: "string!", doc: Not supported.}
  ProjectedVolumeSource:
    fields:
      defaultMode: {type: int32, doc: Permissions of the files., idle: files have no modes or owners, idle_unless: [420]}
      defaultUser: {type: int64, idle: files have no modes or owners}
      sources: {type: "[VolumeProjection]", doc: The sources.}
  QuobyteVolumeSource:
    fields:
      group: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      registry: {type: "string!", doc: Not supported.}
      tenant: {type: string, doc: Not supported.}
      user: {type: string, doc: Not supported.}
      volume: {type: "string!", doc: Not supported.}
  RBDVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      image: {type: "string!", doc: Not supported.}
      keyring: {type: string, doc: Not supported.}
      monitors: {type: "[string]!", doc: Not supported.}
      pool: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretRef: {type: LocalObjectReference, doc: Not supported.}
      user: {type: string, doc: Not supported.}
  ScaleIOVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      gateway: {type: "string!", doc: Not supported.}
      protectionDomain: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretRef: {type: "LocalObjectReference!", doc: Not supported.}
      sslEnabled: {type: bool, doc: Not supported.}
      storageMode: {type: string, doc: Not supported.}
      storagePool: {type: string, doc: Not supported.}
      system: {type: "string!", doc: Not supported.}
      volumeName: {type: string, doc: Not supported.}
  SecretVolumeSource:
    doc: "A Secret's keys as read-only files."
    fields:
      defaultMode: {type: int32, doc: Permissions of the files., idle: files have no modes or owners, idle_unless: [420]}
      defaultUser: {type: int64, idle: files have no modes or owners}
      items: {type: "[KeyToPath]", doc: Keys and their paths; all keys if unset.}
      optional: {type: bool, doc: Whether it may be missing.}
      secretName: {type: string, doc: Name of the Secret.}
  StorageOSVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      readOnly: {type: bool, doc: Not supported.}
      secretRef: {type: LocalObjectReference, doc: Not supported.}
      volumeName: {type: string, doc: Not supported.}
      volumeNamespace: {type: string, doc: Not supported.}
  VsphereVirtualDiskVolumeSource:
    fields:
      fsType: {type: string, doc: Not supported.}
      storagePolicyID: {type: string, doc: Not supported.}
      storagePolicyName: {type: string, doc: Not supported.}
      volumePath: {type: "string!", doc: Not supported.}
  KeyToPath:
    doc: Puts one key at a path.
    fields:
      key: {type: "string!", doc: The key.}
      mode: {type: int32, doc: Permissions of the file., idle: files have no modes or owners}
      path: {type: "string!", doc: Path of the file in the volume.}
      user: {type: int64, idle: files have no modes or owners}
  DownwardAPIVolumeFile:
    fields:
      fieldRef: {type: ObjectFieldSelector, doc: A field of the pod.}
      mode: {type: int32, doc: Permissions of the file., idle: files have no modes or owners}
      path: {type: "string!", doc: Path of the file in the volume.}
      resourceFieldRef: {type: ResourceFieldSelector, doc: A request or limit of a container.}
      user: {type: int64, idle: files have no modes or owners}
  PersistentVolumeClaimTemplate:
    fields:
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "PersistentVolumeClaimSpec!", doc: Spec of the claim.}
  VolumeProjection:
    fields:
      clusterTrustBundle: {type: ClusterTrustBundleProjection, doc: Not supported.}
      configMap: {type: ConfigMapProjection, doc: Keys of a ConfigMap.}
      downwardAPI: {type: DownwardAPIProjection, doc: Fields of the pod.}
      podCertificate: {type: PodCertificateProjection, doc: Not supported.}
      secret: {type: SecretProjection, doc: Keys of a Secret.}
      serviceAccountToken: {type: ServiceAccountTokenProjection, doc: "A token of the pod's ServiceAccount."}
  PersistentVolumeClaimSpec:
    fields:
      accessModes: {type: "[string]", doc: "ReadWriteOnce, ReadOnlyMany, ReadWriteMany or ReadWriteOncePod."}
      dataSource: {type: TypedLocalObjectReference, doc: "The volume's initial content. Refused for a node's storage, which starts empty.", partly: only an external controller reads it}
      dataSourceRef: {type: TypedObjectReference, doc: "The volume's initial content. Refused for a node's storage, which starts empty.", partly: only an external controller reads it}
      resources: {type: VolumeResourceRequirements, doc: The requested storage size.}
      selector: {type: LabelSelector, partly: only an external controller reads it}
      storageClassName: {type: string, doc: "kube32-node for a node's own storage, the default."}
      volumeAttributesClassName: {type: string, partly: only an external controller reads it}
      volumeMode: {type: string, doc: Filesystem or Block., partly: only an external controller reads it, idle_unless: [Filesystem]}
      volumeName: {type: string, doc: The volume; set when the claim is bound.}
  ClusterTrustBundleProjection:
    fields:
      labelSelector: {type: LabelSelector, doc: Not supported.}
      name: {type: string, doc: Not supported.}
      optional: {type: bool, doc: Not supported.}
      path: {type: "string!", doc: Not supported.}
      signerName: {type: string, doc: Not supported.}
      user: {type: int64, doc: Not supported.}
  ConfigMapProjection:
    fields:
      items: {type: "[KeyToPath]", doc: Keys and their paths; all keys if unset.}
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  DownwardAPIProjection:
    fields:
      items: {type: "[DownwardAPIVolumeFile]", doc: The files.}
  PodCertificateProjection:
    fields:
      certificateChainPath: {type: string, doc: Not supported.}
      credentialBundlePath: {type: string, doc: Not supported.}
      keyPath: {type: string, doc: Not supported.}
      keyType: {type: "string!", doc: Not supported.}
      maxExpirationSeconds: {type: int32, doc: Not supported.}
      signerName: {type: "string!", doc: Not supported.}
      user: {type: int64, doc: Not supported.}
      userAnnotations: {type: "{string}", doc: Not supported.}
  SecretProjection:
    fields:
      items: {type: "[KeyToPath]", doc: Keys and their paths; all keys if unset.}
      name: {type: string, doc: Name of the Secret.}
      optional: {type: bool, doc: Whether it may be missing.}
  ServiceAccountTokenProjection:
    fields:
      audience: {type: string, doc: Intended audience of the token.}
      expirationSeconds: {type: int64, doc: "Lifetime in seconds, at least 600; 3600 by default."}
      path: {type: "string!", doc: Path of the file in the volume.}
      user: {type: int64, idle: files have no modes or owners}
  TypedLocalObjectReference:
    atomic: true
    fields:
      apiGroup: {type: string, doc: API group of the object.}
      kind: {type: "string!", doc: Kind of the object.}
      name: {type: "string!", doc: Name of the object.}
  TypedObjectReference:
    fields:
      apiGroup: {type: string, doc: API group of the object.}
      kind: {type: "string!", doc: Kind of the object.}
      name: {type: "string!", doc: Name of the object.}
      namespace: {type: string, doc: Namespace of the object.}
  VolumeResourceRequirements:
    fields:
      limits: {type: "{quantity}", partly: only an external controller reads it}
      requests: {type: "{quantity}", doc: The requested storage size.}
