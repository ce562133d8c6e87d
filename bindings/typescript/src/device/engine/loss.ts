// Eviction leaves no trace on the device, which starts with new keys like any other. What shows it
// is the user's signed device list: that has this device's name with another key.

import type { Response } from "../protocol.js";
import type { Person, Problem, Status } from "../types.js";

export class LossCheck {
  problem?: Problem;
  private isIntact = false;

  constructor(
    private readonly device: string,
    private readonly readOwnPerson: () => Promise<Response>,
    private readonly onChange: () => void,
  ) {}

  async update(): Promise<void> {
    if (this.isIntact) return;
    const person = (await this.readOwnPerson()).result as Person | undefined;
    if (!person) return;
    const wasLost = this.problem !== undefined;
    const isLost = !person.linked && person.devices.some(({ name }) => name === this.device);
    const message = `the keys of device ${JSON.stringify(this.device)} are not in this storage, which may have been ` +
      "cleared or evicted: link a device with a new name, or call resetDevices; then join the archive";
    this.isIntact = !isLost;
    this.problem = isLost ? { code: "STORAGE_LOST", message, retryable: false } : undefined;
    if (isLost !== wasLost) this.onChange();
  }

  describe(status: Status): Status {
    return this.problem && status.state !== "stopped" ? { ...status, error: this.problem } : status;
  }
}
