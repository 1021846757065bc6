# Differences between the firmware and the simulator that do not fail a run. None applies between two simulators.
# Each key other than `reason` is a regular expression, and all must match: the scenario's name, the step, the path
# within the observation, and the value of the firmware and of the simulator as JSON.
- reason: The firmware does not read or write YAML, to save flash. kubectl and Helm send JSON or protobuf.
  scenario: ^api/optional-features$
  step: ^YAML
  firmware: ^(400|406|415)$
- reason: The firmware does not serve WebSockets. Watches and logs use plain HTTP streams.
  scenario: ^api/optional-features$
  step: ^WebSocket
- reason: The firmware refuses impersonation, and has no access or token reviews for other users.
  scenario: ^api/(optional-features|discovery)$
  step: ^impersonation|\b(tokenreviews|(local)?subjectaccessreviews)$
  firmware: ^(403|null)$
- reason: The firmware stores OpenAPI documents compressed, and version 2 only as protobuf, to save flash.
  scenario: ^api/optional-features$
  step: ^OpenAPI
  firmware: ^406$
- reason: The two JSON parsers describe syntax errors in their own words.
  scenario: ^api/
  path: \.message$
  firmware: json parse error
  simulator: json parse error.*(line \d+ column \d+|unexpected end)
- reason: The firmware serves events.k8s.io read-only, for k9s. Events are written through the core API.
  scenario: ^api/discovery$
  step: /apis/events\.k8s\.io/
  path: ^\.verbs$
- reason: The firmware limits the connections of users, since each takes memory. The simulator has never refused them.
  scenario: ^connections/users$
  firmware: ^429$
  simulator: ^200$
- reason: The firmware follows four logs of pods on other nodes, since each holds a connection to a kubelet.
  scenario: ^connections/followed-logs$
  firmware: ^429$
  simulator: ^200$
- reason: The firmware bounds the depth, the number of values and the length of keys in JSON, to protect its heap.
  scenario: ^encodings/json-limits$
  step: ^parser limit
  firmware: ^(400|413)$
- reason: The firmware is built without IPv6 on a chip, so a node cannot join with such an address.
  scenario: ^identity/invalid-joins$
  step: ^accepts an IPv6 address$
  firmware: ^false$
