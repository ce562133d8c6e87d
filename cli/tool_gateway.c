/* The options that connect a program through a gateway. */
#include <columba_gateway.h>
#include <stdlib.h>

#include "cli/tool.h"

/* $COLUMBA_GATEWAY alone does not count: a local cluster sets it beside $COLUMBA_CONTACT. */
bool tool_uses_gateway(const struct tool *tool)
{
    return tool->offers_gateway &&
           (tool->gateway != NULL || tool->jwt_file != NULL || tool->ca_file != NULL ||
            (getenv("COLUMBA_JWT") != NULL && tool->contact == NULL));
}

/* NULL, or the name of what was rejected. */
static const char *options_set(const struct tool *tool, struct columba_options *options,
                               const char *url)
{
    if (columba_options_set_gateway(options, url) != COLUMBA_ERROR_OK) {
        return tool->gateway != NULL ? "--gateway" : "COLUMBA_GATEWAY";
    }
    if (tool->ca_file != NULL &&
        columba_options_set_ca_file(options, tool->ca_file) != COLUMBA_ERROR_OK) {
        return "--ca-file";
    }
    const char *secret = getenv("COLUMBA_DEVICE_SECRET");
    if (secret != NULL &&
        columba_options_set_device(options, getenv("COLUMBA_DEVICE"), secret) != COLUMBA_ERROR_OK) {
        return "COLUMBA_DEVICE and COLUMBA_DEVICE_SECRET";
    }
    const enum columba_error_code code =
        tool->jwt_file != NULL ? columba_options_set_jwt_file(options, tool->jwt_file)
                               : columba_options_set_jwt(options, getenv("COLUMBA_JWT"));
    const char *name = tool->jwt_file != NULL ? "--jwt-file" : "COLUMBA_JWT";
    return code == COLUMBA_ERROR_OK ? NULL : name;
}

enum tool_exit tool_gateway_set(struct tool *tool, struct columba_options *options)
{
    const char *url = tool->gateway != NULL ? tool->gateway : getenv("COLUMBA_GATEWAY");
    if (tool->contact != NULL) {
        return tool_wrong(tool, "--contact does not apply with a gateway, which chooses the node");
    }
    if (url == NULL) {
        return tool_wrong(tool, "name the gateway with --gateway URL or COLUMBA_GATEWAY");
    }
    if (tool->jwt_file == NULL && getenv("COLUMBA_JWT") == NULL) {
        return tool_wrong(tool, "a gateway needs a JWT: pass --jwt-file FILE or set COLUMBA_JWT");
    }
    const char *rejected = options_set(tool, options, url);
    return rejected == NULL ? TOOL_DONE
                            : tool_wrong(tool, "%s: %s", rejected, columba_options_error(options));
}

const char *tool_device(const struct tool *tool, const char *otherwise)
{
    const char *device = columba_client_device(tool->client);
    return *device != '\0' ? device : otherwise;
}
