# Reviews: who may do what. See meta.yaml for the notation.
package: io.k8s.api.authorization.v1
types:
  SelfSubjectAccessReview:
    doc: Checks whether the current user may perform an action.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "SelfSubjectAccessReviewSpec!", doc: Parameters of the review.}
      status: {type: SubjectAccessReviewStatus, doc: Result of the review.}
  SelfSubjectAccessReviewSpec:
    doc: Parameters of the review.
    fields:
      nonResourceAttributes: {type: NonResourceAttributes, doc: A path.}
      resourceAttributes: {type: ResourceAttributes, doc: A resource.}
  SubjectAccessReview:
    doc: Checks whether a user may perform an action.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "SubjectAccessReviewSpec!", doc: Parameters of the review.}
      status: {type: SubjectAccessReviewStatus, doc: Result of the review.}
  LocalSubjectAccessReview:
    doc: Checks whether a user may perform an action in a namespace.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "SubjectAccessReviewSpec!", doc: Parameters of the review.}
      status: {type: SubjectAccessReviewStatus, doc: Result of the review.}
  SubjectAccessReviewSpec:
    doc: Parameters of the review.
    fields:
      extra: {type: "{[string]}", doc: Additional attributes of the user.}
      groups: {type: "[string]", list: atomic, doc: Groups of the user.}
      nonResourceAttributes: {type: NonResourceAttributes, doc: A path.}
      resourceAttributes: {type: ResourceAttributes, doc: A resource.}
      uid: {type: string, doc: UID of the user.}
      user: {type: string, doc: Name of the user.}
  SubjectAccessReviewStatus:
    doc: Result of the review.
    fields:
      allowed: {type: "bool!", doc: Whether the action is allowed.}
      denied: {type: bool, doc: Whether the action is explicitly denied.}
      evaluationError: {type: string, doc: An error that occurred during the check.}
      reason: {type: string, doc: Why the action is allowed or denied.}
  ResourceAttributes:
    doc: A verb on a resource.
    fields:
      fieldSelector: {type: FieldSelectorAttributes, doc: Field selector of the request.}
      group: {type: string, doc: "The API group, * for all."}
      labelSelector: {type: LabelSelectorAttributes, doc: Label selector of the request.}
      name: {type: string, doc: Name of the object; empty for all.}
      namespace: {type: string, doc: Namespace; empty for all namespaces or for cluster-scoped resources.}
      resource: {type: string, doc: "The resource, * for all."}
      subresource: {type: string, doc: "The subresource, such as log."}
      verb: {type: string, doc: "The verb, * for all."}
      version: {type: string, doc: The API version.}
  FieldSelectorAttributes:
    doc: A field selector of the request.
    fields:
      rawSelector: {type: string, doc: The selector as written.}
      requirements: {type: "[FieldSelectorRequirement]", list: atomic, doc: "The selector's terms."}
  FieldSelectorRequirement:
    doc: One term of a field selector.
    fields:
      key: {type: "string!", doc: Path of the field.}
      operator: {type: "string!", doc: "In, NotIn, Exists or DoesNotExist."}
      values: {type: "[string]", list: atomic, doc: Values.}
  LabelSelectorAttributes:
    doc: A label selector of the request.
    fields:
      rawSelector: {type: string, doc: The selector as written.}
      requirements: {type: "[LabelSelectorRequirement]", list: atomic, doc: "The selector's terms."}
  NonResourceAttributes:
    doc: A verb on a path.
    fields:
      path: {type: string, doc: The path.}
      verb: {type: string, doc: "The verb, such as get."}
  SelfSubjectRulesReview:
    doc: Lists the actions that the current user may perform in a namespace.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "SelfSubjectRulesReviewSpec!", doc: Parameters of the review.}
      status: {type: SubjectRulesReviewStatus, doc: Result of the review.}
  SelfSubjectRulesReviewSpec:
    doc: Parameters of the review.
    fields:
      namespace: {type: string, doc: The namespace.}
  SubjectRulesReviewStatus:
    doc: Result of the review.
    fields:
      evaluationError: {type: string, doc: An error that occurred while listing the rules.}
      incomplete: {type: "bool!", doc: True when there may be more rules.}
      nonResourceRules: {type: "[NonResourceRule]!", list: atomic, doc: Permitted actions on non-resource paths.}
      resourceRules: {type: "[ResourceRule]!", list: atomic, doc: Permitted actions on resources.}
  NonResourceRule:
    doc: Verbs on paths.
    fields:
      nonResourceURLs: {type: "[string]", list: atomic, doc: The paths.}
      verbs: {type: "[string]!", list: atomic, doc: The verbs.}
  ResourceRule:
    doc: Verbs on resources.
    fields:
      apiGroups: {type: "[string]", list: atomic, doc: The API groups.}
      resourceNames: {type: "[string]", list: atomic, doc: Object names; empty for all.}
      resources: {type: "[string]", list: atomic, doc: The resources.}
      verbs: {type: "[string]!", list: atomic, doc: The verbs.}
