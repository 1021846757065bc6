"""What a one-shot mDNS query takes from a response."""

from kube32.client.mdns import addresses_in, host_of

QUERY = b"\0\7\0\0\0\1\0\0\0\0\0\0\6devkit\5local\0\0\1\0\1"
RESPONSE = b"\0\7\x84\0\0\1\0\1" + QUERY[8:] + b"\xc0\x0c\0\1\0\1\0\0\0\x0a\0\4\x0a\0\0\5"


def test_only_a_whole_response_to_this_query_counts():
    assert addresses_in(RESPONSE, QUERY) == ["10.0.0.5"]
    for wrong in (QUERY, b"\1" + RESPONSE[1:], *(RESPONSE[:size] for size in range(len(RESPONSE)))):
        assert addresses_in(wrong, QUERY) == []


def test_a_node_name_becomes_one_label():
    assert host_of("attic.home") == "attic-home.local"
    assert host_of("a" * 31 + "-b") == "a" * 31 + ".local"
