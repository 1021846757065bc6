# What drivers, rules and clients agree on about an output (docs/internals/rules.md).

# The member `reason` of a report, and its words. {by} is the report's member of that name.
# firmware/modules/drivers/output_decision.h has the codes in this order.
reasons:
  start: unchanged since its driver started
  restored: restored when its driver started
  manual: set by a manual command
  rule: set by {by}
  held: held by {by}
  limit: its time limit has ended
  blocked: blocked by {by}
  no_verdict: blocked until the rules {by} run
  waiting: waiting for the other members of its interlock to turn off
  interlock: turned off by its interlock with {by}
  no_arbiter: not turned on, because the other members of its interlock were not confirmed to be off

# Beyond either limit, the output stays off.
most_guard_files: 4    # the rules files that can block one output
most_guard_bytes: 512  # of a driver pod's annotation kube32.io/guards
most_own_guard_bytes: 1984  # the same for a Python driver, and at most for a compiled one with named outputs
