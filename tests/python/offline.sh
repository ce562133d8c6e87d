# shellcheck shell=bash
# Lets pip work without a network, with the libraries of requirements.txt.
PYTHONPATH=$("$(dirname "${BASH_SOURCE[0]}")/tools") || exit
export PYTHONPATH
# pip reads this variable as the value of "build isolation", despite its name.
export PIP_NO_BUILD_ISOLATION=0 PIP_NO_INDEX=1 PIP_DISABLE_PIP_VERSION_CHECK=1
