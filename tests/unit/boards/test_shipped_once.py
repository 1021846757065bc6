"""A shipped board's file is parsed once, and a user's file each time."""

from kube32.boards import catalog


def test_only_a_shipped_board_is_kept(tmp_path):
    assert catalog.board("devkit") is catalog.board("devkit", tmp_path)
    for name in ("Before", "Latter"):
        (tmp_path / "devkit.yaml").write_text(f"extends: devkit\nname: {name}\n")
        assert catalog.board("devkit", tmp_path).name == name
