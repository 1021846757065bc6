# CustomResourceDefinition. See meta.yaml for the notation.
package: io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1
types:
  CustomResourceDefinition:
    doc: Defines a custom resource type.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "CustomResourceDefinitionSpec!", doc: Definition of the resource type.}
      status: {type: CustomResourceDefinitionStatus, doc: Whether the API server serves it.}
  CustomResourceDefinitionSpec:
    doc: Definition of the resource type.
    fields:
      conversion: {type: CustomResourceConversion, doc: "Conversion between versions. Only None is supported, which changes only apiVersion."}
      group: {type: "string!", doc: The API group.}
      names: {type: "CustomResourceDefinitionNames!", doc: Names of a kind.}
      preserveUnknownFields: {type: bool, doc: Must be false.}
      scope: {type: "string!", enum: [Namespaced, Cluster], doc: Whether its objects are namespaced or cluster-scoped.}
      versions: {type: "[CustomResourceDefinitionVersion]!", list: atomic, doc: Its versions.}
  CustomResourceDefinitionNames:
    doc: Names of a kind.
    fields:
      categories: {type: "[string]", list: atomic, doc: "Categories that the resource belongs to, such as all."}
      kind: {type: "string!", doc: "The kind, such as CronTab."}
      listKind: {type: string, doc: Kind of its lists.}
      plural: {type: "string!", doc: "Plural name, used in paths, such as crontabs."}
      shortNames: {type: "[string]", list: atomic, doc: Short names for kubectl.}
      singular: {type: string, doc: "Singular name, such as crontab."}
  CustomResourceDefinitionVersion:
    doc: One version of a kind.
    fields:
      additionalPrinterColumns: {type: "[CustomResourceColumnDefinition]", list: atomic, doc: Columns for kubectl get.}
      deprecated: {type: bool, doc: Whether using this version returns a deprecation warning.}
      deprecationWarning: {type: string, doc: Text of the deprecation warning.}
      name: {type: "string!", doc: "Its name, such as v1."}
      schema: {type: CustomResourceValidation, doc: Its schema.}
      selectableFields: {type: "[SelectableField]", list: atomic, doc: Fields for field selectors.}
      served: {type: "bool!", doc: Whether the API server serves it.}
      storage: {type: "bool!", doc: Whether this is the storage version. Exactly one version must be.}
      subresources: {type: CustomResourceSubresources, doc: status and scale.}
  CustomResourceColumnDefinition:
    doc: One column.
    fields:
      description: {type: string, doc: What it shows.}
      format: {type: string, doc: "Format of its values, such as date-time."}
      jsonPath: {type: "string!", doc: JSONPath of the value.}
      name: {type: "string!", doc: Its heading.}
      priority: {type: int32, doc: Columns with a priority above 0 are shown only with -o wide.}
      type: {type: "string!", doc: "integer, number, string, boolean or date."}
  CustomResourceValidation:
    doc: The schema of a version.
    fields:
      openAPIV3Schema: {type: JSONSchemaProps, doc: The schema.}
  SelectableField:
    doc: A field for field selectors.
    fields:
      jsonPath: {type: "string!", doc: "The field, such as .spec.color."}
  CustomResourceSubresources:
    doc: Subresources of a version.
    fields:
      scale: {type: CustomResourceSubresourceScale, doc: Defines the scale subresource.}
      status: {type: any, doc: Whether its status is a subresource.}
  CustomResourceSubresourceScale:
    doc: Defines the scale subresource.
    fields:
      labelSelectorPath: {type: string, doc: "JSONPath of the serialized pod selector, in the status or spec."}
      specReplicasPath: {type: "string!", doc: "JSONPath of the desired replica count, in the spec."}
      statusReplicasPath: {type: "string!", doc: "JSONPath of the current replica count, in the status."}
  CustomResourceConversion:
    doc: How versions are converted.
    fields:
      strategy: {type: "string!", doc: Must be None. Conversion webhooks are not supported.}
      webhook: {type: any, doc: Not supported.}
  CustomResourceDefinitionStatus:
    doc: Whether the kind is served.
    fields:
      acceptedNames: {type: CustomResourceDefinitionNames, doc: The names that are served.}
      conditions: {type: "[CustomResourceDefinitionCondition]", merge: type, doc: "NamesAccepted, Established and Terminating."}
      observedGeneration: {type: int64, doc: The generation that this status describes.}
      storedVersions: {type: "[string]", list: atomic, doc: Versions in which objects may be stored.}
  CustomResourceDefinitionCondition:
    doc: A condition of the CustomResourceDefinition.
    fields:
      lastTransitionTime: {type: time, doc: When the status last changed.}
      message: {type: string, doc: Human-readable reason.}
      observedGeneration: {type: int64, doc: The generation that this condition describes.}
      reason: {type: string, doc: Machine-readable reason.}
      status: {type: "string!", doc: "True, False or Unknown."}
      type: {type: "string!", doc: "NamesAccepted, Established or Terminating."}
  ExternalDocumentation:
    doc: A link to external documentation.
    fields:
      description: {type: string, doc: Description of the documentation.}
      url: {type: string, doc: The address.}
  ValidationRule:
    doc: A CEL rule. It is stored but not evaluated.
    fields:
      fieldPath: {type: string, doc: Path of the field that an error is reported for.}
      message: {type: string, doc: The error message when the rule fails.}
      messageExpression: {type: string, doc: An expression that gives the message.}
      optionalOldSelf: {type: bool, doc: Whether oldSelf may be missing.}
      reason: {type: string, doc: Machine-readable reason of the error.}
      rule: {type: "string!", doc: The expression.}
  JSONSchemaProps:
    doc: "A structural schema, Kubernetes' subset of JSON Schema."
    fields:
      $ref: {type: string, doc: Not allowed.}
      $schema: {type: string, doc: URL of the JSON Schema dialect.}
      additionalItems: {type: any, doc: Not allowed.}
      additionalProperties: {type: any, doc: Schema of the values of a map.}
      allOf: {type: "[JSONSchemaProps]", list: atomic, doc: Schemas that must all match.}
      anyOf: {type: "[JSONSchemaProps]", list: atomic, doc: Schemas of which at least one must match.}
      default: {type: any, doc: Default value of the field.}
      definitions: {type: "{JSONSchemaProps}", doc: Not allowed.}
      dependencies: {type: "{any}", doc: Not allowed.}
      description: {type: string, doc: Description of the field.}
      enum: {type: "[any]", list: atomic, doc: The values that are allowed.}
      example: {type: any, doc: An example.}
      exclusiveMaximum: {type: bool, doc: Whether the maximum is exclusive.}
      exclusiveMinimum: {type: bool, doc: Whether the minimum is exclusive.}
      externalDocs: {type: ExternalDocumentation, doc: A link to external documentation.}
      format: {type: string, doc: "Format of a string or number, such as date-time or int32."}
      id: {type: string, doc: Not allowed.}
      items: {type: any, doc: Schema of the items of a list.}
      maxItems: {type: int64, doc: Maximum number of items.}
      maxLength: {type: int64, doc: Maximum length.}
      maxProperties: {type: int64, doc: Maximum number of keys.}
      maximum: {type: number, doc: Maximum value.}
      minItems: {type: int64, doc: Minimum number of items.}
      minLength: {type: int64, doc: Minimum length.}
      minProperties: {type: int64, doc: Minimum number of keys.}
      minimum: {type: number, doc: Minimum value.}
      multipleOf: {type: number, doc: What the number must be a multiple of.}
      not: {type: JSONSchemaProps, doc: A schema that must not match.}
      nullable: {type: bool, doc: Whether null is allowed.}
      oneOf: {type: "[JSONSchemaProps]", list: atomic, doc: Schemas of which exactly one must match.}
      pattern: {type: string, doc: A regular expression that the string must match.}
      patternProperties: {type: "{JSONSchemaProps}", doc: Not allowed.}
      properties: {type: "{JSONSchemaProps}", doc: Schemas of the fields of an object.}
      required: {type: "[string]", list: atomic, doc: Names of the required fields.}
      title: {type: string, doc: A heading.}
      type: {type: string, doc: "object, array, string, integer, number or boolean."}
      uniqueItems: {type: bool, doc: Must be false.}
      x-kubernetes-embedded-resource: {type: bool, doc: "Whether it is an object with apiVersion, kind and metadata."}
      x-kubernetes-int-or-string: {type: bool, doc: Whether the value may be an integer or a string.}
      x-kubernetes-list-map-keys: {type: "[string]", list: atomic, doc: Fields that identify the items of a map list.}
      x-kubernetes-list-type: {type: string, doc: "How a list is merged: atomic, set or map."}
      x-kubernetes-map-type: {type: string, doc: "How a map is merged: granular or atomic."}
      x-kubernetes-preserve-unknown-fields: {type: bool, doc: Whether fields without a schema are kept.}
      x-kubernetes-validations: {type: "[ValidationRule]", merge: rule, doc: CEL rules. They are stored but not evaluated.}
