# What a node does for a machine: by what is wanted (spec.powerState) and what the runtime has ("none": it knows no such
# machine). Either it calls the runtime's verb `call` and looks again, or all is as it should be: then `phase` is what
# status says, and `reason` that of the condition Ready. The runtime itself retries a guest that has "stalled".
Running:
  none: {call: create}
  creating: {phase: Starting, reason: Starting}
  receiving: {phase: Starting, reason: Starting}
  running: {phase: Running, reason: Running}
  paused: {call: resume}
  stalled: {phase: Blocked, reason: Stalled}
  stopped: {call: start}
  failed: {call: start}
Paused:
  none: {phase: Pending, reason: NoRuntime}
  creating: {phase: Starting, reason: Starting}
  receiving: {phase: Starting, reason: Starting}
  running: {call: pause}
  stalled: {call: pause}
  paused: {phase: Paused, reason: Paused}
  stopped: {phase: Halted, reason: StartFirst}
  failed: {phase: Error, reason: RuntimeFailed}
Halted:
  none: {phase: Pending, reason: NoRuntime}
  creating: {phase: Starting, reason: Starting}
  receiving: {phase: Starting, reason: Starting}
  running: {call: stop}
  paused: {call: stop}
  stalled: {call: stop}
  stopped: {phase: Halted, reason: Halted}
  failed: {phase: Halted, reason: Halted}
Stopped:
  none: {phase: Stopped, reason: PoweredOff}
  creating: {call: delete}
  receiving: {phase: Starting, reason: Starting}
  running: {call: delete}
  paused: {call: delete}
  stalled: {call: delete}
  stopped: {call: delete}
  failed: {call: delete}
