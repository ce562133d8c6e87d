/* Defines what stands in for a function that the program is linked with --wrap for. */
#ifndef COLUMBA_TESTS_UNIT_WRAP_H
#define COLUMBA_TESTS_UNIT_WRAP_H

#define WRAP(type, name, parameters)                                                               \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

#endif
