"""`kube32-cli board wait` on a node that cannot be reached."""

import signal


def test_wait_lasts_until_its_timeout_and_names_the_cause(own_cluster):
    own_cluster.control_plane()
    own_cluster.board("desk", "--hardware", "cardputer").stop(signal.SIGKILL)
    command = ("board", "desk", "wait", "text", "Hello", "--timeout", "5")
    # On a busy machine, the timeout may precede the first response.
    output = own_cluster.until(
        "a cause", lambda: "reached" in (printed := own_cluster.cli(*command, code=1)) and printed
    )
    assert "timed out after 5 s waiting for text 'Hello': node desk cannot be reached" in output
