"""Plays a batch of scenarios side by side in a new cluster."""

from contextlib import ExitStack, closing
from dataclasses import dataclass
from functools import partial

from kube32.contract import LIMITS
from kube32.contract.hardware import HARDWARE_LIMITS
from tests.e2e.chaos.scenarios.generator import NODES, SCENARIOS_PER_ROUND
from tests.e2e.chaos.scenarios.judge import ViolationError
from tests.e2e.chaos.scenarios.player import Player
from tests.e2e.chaos.scenarios.site import NoResponseError, Site

# A board's API server has few connections.
_DEPLOYS_AT_ONCE = 3


@dataclass
class Verdict:
    outcome: str
    changes: int
    steps: int = 0
    story: str = ""


def play_batch(folder, kind, rounds):
    """Yields a verdict for each scenario. A project whose scenario has not passed sits the later rounds out."""
    with closing(Site(folder, kind, NODES)) as site:
        site.power_on(NODES)
        earlier = dict.fromkeys(scenario.project.name for scenario in rounds[0].scenarios)
        for number, each in enumerate(rounds, 1):
            scenarios = {scenario.project.name: scenario for scenario in each.scenarios}
            players = [Player(site, scenarios[name], player) for name, player in earlier.items()]
            with ExitStack() as clients:
                for player in players:
                    clients.enter_context(closing(player.client))
                errors = _play_round(site, each, players)
            for player in players:
                yield _verdict(site, f"{player.project.name} of round {number}", player, errors.get(player))
            earlier = {player.project.name: player for player in players if player not in errors}


def _play_round(site, plan, players):
    """Returns the error of each player that has one, with its time."""
    errors = {}

    def each(action, at_once=SCENARIOS_PER_ROUND):
        def attempt(player):
            try:
                try:
                    action(player)
                except ViolationError, NoResponseError:
                    player.note(f"The rules' log:\n{player.rules_log()}")
                    player.check_for_traps()
                    raise
            except (ViolationError, NoResponseError) as error:
                errors[player] = error, site.clock.now()

        site.clock.side_by_side(
            [partial(attempt, player) for player in players if player not in errors], at_once
        )
        assert not site.clock.faults

    def play_first_phase(player):
        player.begin()
        player.play(player.scenario.phases[0])
        player.check_for_traps()

    def play_second_phase(player):
        player.after_cut(plan.cut, cut_s)
        player.play(player.scenario.phases[1])

    each(Player.deploy, _DEPLOYS_AT_ONCE)
    each(play_first_phase)
    # After many changes, the firmware delays saving its outputs.
    busy_s = [player.settled_s for player in players if any(o.restore for o in player.project.outputs)]
    saved_s = max(busy_s, default=0) + site.is_firmware * HARDWARE_LIMITS.save_interval_ms / 1000 + 1
    site.clock.sleep(max(0, saved_s - site.clock.now()))
    each(lambda player: player.before_cut(plan.cut))
    site.cut_power(plan.cut)
    cut_s = site.clock.now()
    site.clock.sleep(2 * LIMITS.node_lost_ms / 1000 if plan.is_long else 0)
    site.power_on(plan.cut)
    each(play_second_phase)
    return errors


def _verdict(site, name, player, problem):
    changes = [
        (change.at_s, f"    PIN {output} = {'open' if change.duty is None else change.duty}")
        for output in player.project.outputs
        for change in player.judge.changes(output)
    ]
    if problem is None:
        return Verdict("passed", len(changes), sum(map(len, player.scenario.phases)))
    error, at_s = problem
    files = [(player.folder / file).read_text() for file in ("devices.yaml", "rules.yaml")]
    lines = sorted(line for line in player.log + _without_fades(changes) if line[0] <= at_s)
    timeline = "".join(f"{when_s - player.log[0][0]:9.4f} {text}\n" for when_s, text in lines)
    story = f"scenario {name} in {site.folder}: {error}\n{''.join(files)}{timeline}"
    return Verdict("failed", len(changes), story=story)


def _without_fades(changes):
    """Keeps the first of consecutive duties between off and full."""
    kept, previous = [], None
    for at_s, text in changes:
        pin, _, duty = text.partition(" = ")
        is_partial = duty not in ("open", "0", str(HARDWARE_LIMITS.pwm_max_duty))
        if not is_partial or previous != pin:
            kept.append((at_s, text))
        previous = pin if is_partial else None
    return kept
