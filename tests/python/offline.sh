# shellcheck shell=bash
# Lets pip work without a network: Debian's Python supplies setuptools, cffi and pytest.
python3() { /usr/bin/python3 "$@"; }
export PYTHONPATH=/usr/lib/python3/dist-packages
# pip reads this variable as the value of "build isolation", despite its name.
export PIP_NO_BUILD_ISOLATION=0 PIP_NO_INDEX=1 PIP_DISABLE_PIP_VERSION_CHECK=1
