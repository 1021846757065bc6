# Server-Sent Events that nodes serve (kube32.io/event-stream).
form: "must be PATH=TOPIC,TOPIC;PATH=... in at most {limit} bytes: a path starts with \"/\" and has no query, and a topic has 1 to {topic_limit} bytes and is no MQTT topic"
no_viewers: "a board without PSRAM serves no event streams; open this path on another node"
no_memory: "the node lacks the memory for another viewer"
denied: "a NetworkPolicy restricts this namespace, and the request did not get through to a pod of the Service"
