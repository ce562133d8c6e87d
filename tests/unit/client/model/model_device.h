/* The users and devices of test_device_model. A device is a key file and a store in one folder. */
#ifndef COLUMBA_TESTS_UNIT_MODEL_DEVICE_H
#define COLUMBA_TESTS_UNIT_MODEL_DEVICE_H

#include "columba_secure.h"
#include "columba_store.h"
#include "tests/unit/client/model/model_world.h"

constexpr unsigned USERS = 3;
/* Of a whole run: a slot is never used again. */
constexpr unsigned DEVICES_MAX = 48;

enum device_state : uint8_t {
    DEVICE_STRAY, /* installed, but not linked */
    DEVICE_ONLINE,
    DEVICE_OFFLINE,
    DEVICE_UNLINKED, /* closed, and its files remain */
    DEVICE_GONE,
};

struct device {
    unsigned index;
    unsigned user;
    enum device_state state;
    char name[16];  /* a reinstallation has that of its predecessor */
    char label[32]; /* in the story, and of its folder */
    struct columba_client *client;
    struct columba_secure *secure;
    struct columba_store *store;
};

struct devices {
    const char *folder;
    struct device all[DEVICES_MAX];
    unsigned count;
};
extern struct devices devices;

/* The user after the last one is the guest, who only joins and leaves. */
extern const char *const user_names[USERS + 1];

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared. */
#define FOR_EACH_DEVICE(device)                                                                    \
    for (struct device *device = devices.all; device < devices.all + devices.count; device++)
/* NOLINTEND(bugprone-macro-parentheses) */

static inline bool device_is_linked(const struct device *device)
{
    return device->state == DEVICE_ONLINE || device->state == DEVICE_OFFLINE;
}

/* Opens new files, as DEVICE_STRAY. Without a name it gets one that no device has had. */
struct device *device_install(unsigned user, const char *name);
/* Does not change `state`. */
void device_open(struct device *device);
void device_close(struct device *device, enum device_state state);
struct columba_store_status device_status(const struct device *device);
/* Lets the user's new devices have what this one sent. False: none has asked. */
bool device_approve(const struct device *device, unsigned user);

/* The text of the messages that tell a group of a choice or of a bundle. */
#define SHARING_TEXT "sharing"
/* As the device shows it to its user. */
bool device_allows_sharing(const struct device *device, const char *conversation);
void device_choose_sharing(const struct device *device, const char *conversation, bool is_allowed);
struct columba_future *device_share(const struct device *device, const char *conversation,
                                    unsigned user, uint32_t limit);

/* Of a closed device, as a phone's own backup does. */
void device_copy_files(const struct device *device);
void device_restore_files(const struct device *device);

#endif
