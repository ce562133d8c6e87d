// What every component may use. The device encrypts, stores, queues and syncs; the components only draw.

import type { Device } from "@columba/client/device";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Profiles } from "./profiles.js";

export interface App {
  device: Device;
  /** The device is connected, linked and has caught up. */
  online: boolean;
  profiles: Profiles;
  /** Shows the user an error, if the work fails. */
  run: (work: Promise<unknown>) => void;
  signOut: () => void;
}

export const AppContext = createContext<App | undefined>(undefined);

export function useApp(): App {
  return useContext(AppContext)!;
}
