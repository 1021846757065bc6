name: Python and micromamba
description: Installs the Python of .python-version in a Debian 12 container, for which setup-python has no build.

runs:
  using: composite
  steps:
    # make deps also installs Kubernetes, etcd, Helm and k9s with it.
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - shell: sh
      run: |
        scripts/conda_forge.sh /opt/python "python=$(cat .python-version)"
        echo PYTHON=/opt/python/bin/python3 >>"$GITHUB_ENV"
