from tests.python.conftest import built_runtime  # noqa: F401
