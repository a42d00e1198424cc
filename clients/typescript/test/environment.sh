# shellcheck shell=sh
# Sets up npm for the scripts check and check-versions, in their directory.
: "${ASSENT_TEST_COORDINATOR:?is not set. Run this script through clients/with-servers.}"
export npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false
