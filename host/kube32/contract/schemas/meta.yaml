# Field schemas of the API's objects: what strict validation, OpenAPI (kubectl explain, apply) and strategic merge read.
#
# A type has a doc and fields; a field is its type, or a map with `type` and more. Types: string, int32, int64, bool, number,
# time, microtime, quantity, int-or-string, bytes (base64), any (free JSON), [T] a list, {T} a map with string keys, or the
# name of another type, whichever file holds it. A ! at the end: required.
#   merge: the key by which strategic merge joins the items of the list; keys: the list's map keys where they are more
#   list: set (scalars joined as a set) or atomic; retain: the retainKeys strategy; enum: the values; doc: what it is
#   atomic: of a map, or of a type: it has one owner and server-side apply replaces it as a whole
#   idle: why the field has no effect; partly: what its limited effect is. A client that sets it gets that as a warning.
#   idle_unless: the values that get no warning, because they are defaults or always hold. Nor does an empty value, 0
#     or false get one, except for false where true is listed. The firmware stores each distinct text once.
# extends: takes the fields of another type first.
package: io.k8s.apimachinery.pkg.apis.meta.v1
types:
  Status:
    doc: "A response that contains no object, usually an error."
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      code: {type: int32, doc: HTTP status.}
      details: {type: StatusDetails, doc: Details of the error.}
      kind: {type: string, doc: Kind of the object.}
      message: {type: string, doc: Human-readable reason.}
      metadata: {type: ListMeta, doc: Standard list metadata.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: string, doc: Success or Failure.}
  ObjectMeta:
    doc: Standard object metadata.
    fields:
      annotations: {type: "{string}", doc: Keys and values for tools. Kube32 uses the prefix kube32.io/.}
      creationTimestamp: {type: time, doc: "CreationTimestamp is a timestamp of the object's creation, RFC 3339 in UTC; null when the server's clock was unset. A migration resets it."}
      deletionGracePeriodSeconds: {type: int64, doc: Seconds from the deletion request to deletionTimestamp.}
      deletionTimestamp: {type: time, doc: When the object will be deleted. Set by the server at a graceful deletion.}
      finalizers: {type: "[string]", list: set, doc: The object is not deleted until this list is empty.}
      generateName: {type: string, doc: A prefix to which the server appends five characters to generate a unique name.}
      generation: {type: int64, doc: Counts changes of the spec. Set by the server.}
      labels: {type: "{string}", doc: Keys and values by which objects are selected.}
      managedFields: {type: "[ManagedFieldsEntry]", list: atomic, doc: "Which manager set which fields, for server-side apply. Status written by nodes and controllers is not tracked."}
      name: {type: string, doc: "Name, unique for the kind in the namespace. Immutable."}
      namespace: {type: string, doc: Namespace of the object; empty for cluster-scoped kinds. Immutable.}
      ownerReferences: {type: "[OwnerReference]", merge: uid, doc: Objects that own this one.}
      resourceVersion: {type: string, doc: "Revision of the last change. Set by the server; sent back in a PUT, it makes the write conditional."}
      selfLink: {type: string, doc: Deprecated.}
      uid: {type: string, doc: "Unique ID, set by the server. A migrated pod gets a new one."}
  Condition:
    doc: A condition of an object.
    fields:
      lastTransitionTime: {type: "time!", doc: When the status last changed.}
      message: {type: "string!", doc: Human-readable reason.}
      observedGeneration: {type: int64, doc: The generation that this condition describes.}
      reason: {type: "string!", doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: Type of the condition.}
  ListMeta:
    doc: Standard list metadata.
    fields:
      continue: {type: string, doc: "If set, more items follow; pass it as the continue parameter to get them."}
      remainingItemCount: {type: int64, doc: "Number of remaining items, if known."}
      resourceVersion: {type: string, doc: Revision at which the list was read; a watch can begin here.}
      selfLink: {type: string, doc: Deprecated.}
      shardInfo: {type: ShardInfo, doc: Not used.}
  DeleteOptions:
    doc: Deletion options.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      dryRun: {type: "[string]", doc: "With the value All, the request is checked but nothing is deleted."}
      gracePeriodSeconds: {type: int64, doc: Seconds until the object is deleted; 0 deletes it immediately.}
      ignoreStoreReadErrorWithClusterBreakingPotential: {type: bool, doc: Not used.}
      kind: {type: string, doc: Kind of the object.}
      orphanDependents: {type: bool, doc: Deprecated form of propagationPolicy.}
      preconditions: {type: Preconditions, doc: Conditions that must be met for the deletion.}
      propagationPolicy: {type: string, doc: "How owned objects are deleted: Orphan, Background or Foreground."}
  StatusDetails:
    doc: Details of the error.
    fields:
      causes: {type: "[StatusCause]", doc: The causes of the error.}
      group: {type: string, doc: API group of the object.}
      kind: {type: string, doc: Kind of the object.}
      name: {type: string, doc: Name of the object.}
      retryAfterSeconds: {type: int32, doc: Try again after this many seconds.}
      uid: {type: string, doc: UID of the object.}
  ManagedFieldsEntry:
    doc: The fields that one manager set.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      fieldsType: {type: string, doc: FieldsV1.}
      fieldsV1: {type: any, doc: "The fields as nested objects: f:NAME is a field, k:KEYS a list item, v:VALUE a set member, and . the parent."}
      manager: {type: string, doc: "The fieldManager of the request, or else the first part of its User-Agent."}
      operation: {type: string, doc: "Apply for server-side apply, Update for every other write."}
      subresource: {type: string, doc: "Subresource that was written, empty for the object."}
      time: {type: time, doc: When its fields last changed.}
  OwnerReference:
    atomic: true
    doc: An owner of this object. The object is deleted with its last owner.
    fields:
      apiVersion: {type: "string!", doc: API group and version of the object.}
      blockOwnerDeletion: {type: bool, doc: "True: a foreground deletion of the owner waits for this object."}
      controller: {type: bool, doc: True for the one owner that manages the object.}
      kind: {type: "string!", doc: Kind of the object.}
      name: {type: "string!", doc: Name of the owner.}
      uid: {type: "string!", doc: UID of the owner.}
  ShardInfo:
    doc: Not used.
    fields:
      selector: {type: "string!", doc: Not used.}
  Preconditions:
    doc: Conditions that must be met for the deletion.
    fields:
      resourceVersion: {type: string, doc: "The object's resourceVersion."}
      uid: {type: string, doc: UID of the object.}
  StatusCause:
    doc: One cause of the error.
    fields:
      field: {type: string, doc: Path of the field.}
      message: {type: string, doc: Human-readable description of the cause.}
      reason: {type: string, doc: Machine-readable type of the cause.}
  LabelSelector:
    atomic: true
    doc: A query over labels. All parts must match; an empty selector matches everything.
    fields:
      matchExpressions: {type: "[LabelSelectorRequirement]", doc: Requirements that must all match.}
      matchLabels: {type: "{string}", doc: Labels that must have these values.}
  LabelSelectorRequirement:
    doc: One condition on a label.
    fields:
      key: {type: "string!", doc: The label.}
      operator: {type: "string!", doc: "In, NotIn, Exists or DoesNotExist."}
      values: {type: "[string]", doc: Values.}
