/* issue-jwt SECRET USER [TTL_S]: a backend in C, which leaves out every other claim. */
#include <columba_gateway.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    if (argc != 3 && argc != 4) {
        fputs("usage: issue-jwt SECRET USER [TTL_S]\n", stderr);
        return 2;
    }
    const struct columba_jwt_claims claims = {
        .user = argv[2], .ttl_s = argc == 4 ? (uint32_t)strtoul(argv[3], nullptr, 10) : 0};
    char jwt[COLUMBA_JWT_TEXT_BYTES];
    struct columba_error_info error;
    if (columba_jwt_issue(argv[1], &claims, jwt, &error) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", error.text);
        return 1;
    }
    puts(jwt);
    return 0;
}
