# SelfSubjectReview, TokenReview, TokenRequest. See meta.yaml for the notation.
package: io.k8s.api.authentication.v1
types:
  SelfSubjectReview:
    doc: Returns the authenticated user.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      status: {type: SelfSubjectReviewStatus, doc: Result of the review.}
  SelfSubjectReviewStatus:
    doc: Result of the review.
    fields:
      userInfo: {type: UserInfo, doc: The user as the server sees it.}
  UserInfo:
    doc: An authenticated user.
    fields:
      extra: {type: "{[string]}", doc: Additional attributes of the user.}
      groups: {type: "[string]", list: atomic, doc: Groups of the user.}
      uid: {type: string, doc: UID of the user.}
      username: {type: string, doc: Name of the user.}
  TokenReview:
    doc: Authenticates a token and returns its user.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "TokenReviewSpec!", doc: The token.}
      status: {type: TokenReviewStatus, doc: Result of the review.}
  TokenReviewSpec:
    doc: The token.
    fields:
      audiences: {type: "[string]", list: atomic, doc: Audiences of the caller. The token must be valid for at least one.}
      token: {type: string, doc: The bearer token.}
  TokenReviewStatus:
    doc: Result of the review.
    fields:
      audiences: {type: "[string]", list: atomic, doc: The requested audiences for which the token is valid.}
      authenticated: {type: bool, doc: Whether the token is valid.}
      error: {type: string, doc: Why the token is invalid.}
      user: {type: UserInfo, doc: The user that the token belongs to.}
  TokenRequest:
    doc: Requests a token for a ServiceAccount.
    fields:
      apiVersion: {type: string, doc: API group and version of the object.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      spec: {type: "TokenRequestSpec!", doc: Parameters of the request.}
      status: {type: TokenRequestStatus, doc: The token.}
  TokenRequestSpec:
    doc: Parameters of the request.
    fields:
      audiences: {type: "[string]", list: atomic, doc: Intended audiences of the token.}
      boundObjectRef: {type: BoundObjectReference, doc: The token becomes invalid when this object is deleted.}
      expirationSeconds: {type: int64, doc: "Lifetime in seconds, at least 600; 3600 by default."}
  BoundObjectReference:
    doc: An object that a token is bound to.
    fields:
      apiVersion: {type: string, doc: Version of the object.}
      kind: {type: string, doc: "Kind of the object, Pod or Secret."}
      name: {type: string, doc: Name of the object.}
      uid: {type: string, doc: UID of the object.}
  TokenRequestStatus:
    doc: The token.
    fields:
      expirationTimestamp: {type: "time!", doc: When the token expires.}
      token: {type: "string!", doc: The token.}
