"""Refuses rules that turn off an output which another file holds on, and the reverse."""

import base64

from kube32.console.errors import UserError
from kube32.deploy.guards import summaries_after
from kube32.deploy.plan import Plan
from kube32.model.objects import annotation
from kube32.rules import ambiguities, pod_name
from kube32.rules.objects import PROGRAM_ANNOTATION
from kube32.rules.program import actions_in


def check(plan: Plan) -> None:
    """Only the rules of one file know each other's holds, so `unless held` does not help. Raises UserError."""
    if plan.rules is None:
        return
    own_holds, own_offs = _holds_and_offs(plan.rules.program)
    for name in sorted(summaries_after(plan).keys() - {plan.rules.rule_set.name}):
        pod = plan.inventory.pods.get((plan.inventory.namespace, pod_name(name)), {})
        holds, offs = _holds_and_offs(_decoded(annotation(pod, PROGRAM_ANNOTATION) or ""))
        for output in sorted(holds & own_offs):
            raise _refusal(plan, output, f"rules/{name} can keep {output} on, and these rules turn it off")
        for output in sorted(offs & own_holds):
            raise _refusal(plan, output, f"these rules can keep {output} on, and rules/{name} turns it off")


def _decoded(text: str) -> bytes:
    try:
        return base64.b64decode(text)
    except ValueError:  # no pod runs such an annotation
        return b""


def _holds_and_offs(program: bytes) -> tuple[set[str], set[str]]:
    actions = actions_in(program)
    holds = {each.output for each in actions if ambiguities.is_hold(each.flags, each.kind)}
    offs = {each.output for each in actions if ambiguities.is_off(each.flags, each.kind, each.argument)}
    return holds, offs


def _refusal(plan: Plan, output: str, conflict: str) -> UserError:
    forms = ambiguities.forms_for(
        output, "the hold", f"put both rules into one file, and write '{output} off unless held'"
    )
    return UserError(f"{conflict}, which is ambiguous. {forms}", file=plan.rules_file)
