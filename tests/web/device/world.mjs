// Opens the devices of one test, whose users and conversation no other test has.
import { eraseDevice, openDevice } from "@columba/client/device";

export class World {
  opened = [];

  /** `site` is the test's own server; see site.mjs. */
  constructor({ room, url, site, folder }) {
    Object.assign(this, { room, url, site, folder });
  }

  name(user, device = "first") {
    return { user: `${user}-${this.room}`, device, folder: this.folder };
  }

  async token(user, device, seconds = 3600) {
    return (await fetch(`${this.site}/token?${new URLSearchParams({ ...this.name(user, device), seconds })}`)).text();
  }

  async open(user, options = {}) {
    const token = () => this.token(user, options.device);
    const device = await openDevice({ url: this.url, token, plainFiles: true, ...this.name(user), ...options });
    this.opened.push(device);
    return device;
  }

  async online(user, options) {
    const device = await this.open(user, options);
    await device.connect();
    return device;
  }

  async pair(adaOptions, benOptions) {
    const [ada, ben] = await Promise.all([this.online("ada", adaOptions), this.online("ben", benOptions)]);
    await ada.createConversation({ conversation: this.room, members: [ben.user] });
    return [ada, ben];
  }

  erase(user, device) {
    return eraseDevice(this.name(user, device));
  }

  async close() {
    await Promise.all(this.opened.splice(0).map((device) => device.close()));
  }
}
