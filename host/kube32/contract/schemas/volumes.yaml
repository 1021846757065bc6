# Volumes of a Pod. See meta.yaml for the notation.
package: io.k8s.api.core.v1
types:
  Volume:
    doc: "A set of files that containers mount. Kube32 supports configMap, secret, projected, downwardAPI, emptyDir and node storage, which prevents migration."
    fields:
      awsElasticBlockStore: {type: AWSElasticBlockStoreVolumeSource, doc: Not supported.}
      azureDisk: {type: AzureDiskVolumeSource, doc: Not supported.}
      azureFile: {type: AzureFileVolumeSource, doc: Not supported.}
      cephfs: {type: CephFSVolumeSource, doc: Not supported.}
      cinder: {type: CinderVolumeSource, doc: Not supported.}
      configMap: {type: ConfigMapVolumeSource, doc: "A ConfigMap's keys as read-only files."}
      csi: {type: CSIVolumeSource, doc: A volume of the driver kube32.io/sd.}
      downwardAPI: {type: DownwardAPIVolumeSource, doc: Fields of the pod as files.}
      emptyDir: {type: EmptyDirVolumeSource, doc: Writable files that are deleted with the pod.}
      ephemeral: {type: EphemeralVolumeSource, doc: A claim that is created and deleted with the pod.}
      fc: {type: FCVolumeSource, doc: Not supported.}
      flexVolume: {type: FlexVolumeSource, doc: A volume of the driver kube32.io/sd.}
      flocker: {type: FlockerVolumeSource, doc: Not supported.}
      gcePersistentDisk: {type: GCEPersistentDiskVolumeSource, doc: Not supported.}
      gitRepo: {type: GitRepoVolumeSource, doc: Not supported.}
      glusterfs: {type: GlusterfsVolumeSource, doc: Not supported.}
      hostPath: {type: HostPathVolumeSource, doc: Not supported.}
      image: {type: ImageVolumeSource, doc: Not supported.}
      iscsi: {type: ISCSIVolumeSource, doc: Not supported.}
      kube32.io/sd: {type: SdVolumeSource, doc: "An alias for persistentVolumeClaim, which is how it is stored."}
      name: {type: "string!", doc: "Name of the volume, unique in the pod."}
      nfs: {type: NFSVolumeSource, doc: Not supported.}
      persistentVolumeClaim: {type: PersistentVolumeClaimVolumeSource, doc: A claim on node storage. The pod cannot migrate.}
      photonPersistentDisk: {type: PhotonPersistentDiskVolumeSource, doc: Not supported.}
      portworxVolume: {type: PortworxVolumeSource, doc: Not supported.}
      projected: {type: ProjectedVolumeSource, doc: Several sources in one volume.}
      quobyte: {type: QuobyteVolumeSource, doc: Not supported.}
      rbd: {type: RBDVolumeSource, doc: Not supported.}
      scaleIO: {type: ScaleIOVolumeSource, doc: Not supported.}
      secret: {type: SecretVolumeSource, doc: "A Secret's keys as read-only files."}
      storageos: {type: StorageOSVolumeSource, doc: Not supported.}
      vsphereVolume: {type: VsphereVirtualDiskVolumeSource, doc: Not supported.}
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
      defaultMode: {type: int32, doc: Permissions of the files.}
      defaultUser: {type: int64, doc: No effect.}
      items: {type: "[KeyToPath]", doc: Keys and their paths; all keys if unset.}
      name: {type: string, doc: Name of the ConfigMap.}
      optional: {type: bool, doc: Whether it may be missing.}
  CSIVolumeSource:
    fields:
      driver: {type: "string!", doc: The driver.}
      fsType: {type: string, doc: Not used.}
      nodePublishSecretRef: {type: LocalObjectReference, doc: Not used.}
      readOnly: {type: bool, doc: Whether it is read only.}
      volumeAttributes: {type: "{string}", doc: Settings of the driver.}
  DownwardAPIVolumeSource:
    fields:
      defaultMode: {type: int32, doc: Permissions of the files.}
      defaultUser: {type: int64, doc: No effect.}
      items: {type: "[DownwardAPIVolumeFile]", doc: The files.}
  EmptyDirVolumeSource:
    doc: Writable files that are deleted with the pod.
    fields:
      medium: {type: string, doc: No effect.}
      mode: {type: int32, doc: No effect.}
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
      fsType: {type: string, doc: Not used.}
      options: {type: "{string}", doc: Settings of the driver.}
      readOnly: {type: bool, doc: Whether it is read only.}
      secretRef: {type: LocalObjectReference, doc: Not used.}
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
      defaultMode: {type: int32, doc: Permissions of the files.}
      defaultUser: {type: int64, doc: No effect.}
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
      defaultMode: {type: int32, doc: Permissions of the files.}
      defaultUser: {type: int64, doc: No effect.}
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
      mode: {type: int32, doc: Permissions of the file.}
      path: {type: "string!", doc: Path of the file in the volume.}
      user: {type: int64, doc: No effect.}
  DownwardAPIVolumeFile:
    fields:
      fieldRef: {type: ObjectFieldSelector, doc: A field of the pod.}
      mode: {type: int32, doc: Permissions of the file.}
      path: {type: "string!", doc: Path of the file in the volume.}
      resourceFieldRef: {type: ResourceFieldSelector, doc: A request or limit of a container.}
      user: {type: int64, doc: No effect.}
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
      dataSource: {type: TypedLocalObjectReference, doc: Not used.}
      dataSourceRef: {type: TypedObjectReference, doc: Not used.}
      resources: {type: VolumeResourceRequirements, doc: The requested storage size.}
      selector: {type: LabelSelector, doc: Not used.}
      storageClassName: {type: string, doc: "kube32-node for a node's own storage, the default."}
      volumeAttributesClassName: {type: string, doc: Not used.}
      volumeMode: {type: string, doc: Filesystem.}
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
      user: {type: int64, doc: No effect.}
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
      limits: {type: "{quantity}", doc: Not used.}
      requests: {type: "{quantity}", doc: The requested storage size.}
