from tests.e2e.python.conftest import built_runtime  # noqa: F401
