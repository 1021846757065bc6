# Fields of the group events.k8s.io. schemas/meta.yaml explains the form.
package: io.k8s.api.events.v1
types:
  NewEvent:
    named: Event
    doc: A report of something that happened to an object. Another view of the v1 Event.
    fields:
      action: {type: string, doc: What was done.}
      apiVersion: {type: string, doc: API group and version of the object.}
      deprecatedCount: {type: int32, doc: "count of v1."}
      deprecatedFirstTimestamp: {type: time, doc: "firstTimestamp of v1."}
      deprecatedLastTimestamp: {type: time, doc: "lastTimestamp of v1."}
      deprecatedSource: {type: EventSource, doc: "source of v1."}
      eventTime: {type: "microtime", doc: When it happened.}
      kind: {type: string, doc: Kind of the object.}
      metadata: {type: ObjectMeta, doc: Standard object metadata.}
      note: {type: string, doc: Human-readable description of the event.}
      reason: {type: string, doc: Machine-readable reason of the event.}
      regarding: {type: ObjectReference, doc: The object that the event is about.}
      related: {type: ObjectReference, doc: A secondary object that the event concerns.}
      reportingController: {type: string, doc: Who reported it.}
      reportingInstance: {type: string, doc: Which instance reported it.}
      series: {type: EventSeries, doc: A series of repeated events.}
      type: {type: string, doc: Normal or Warning.}
