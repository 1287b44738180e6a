// A restore can pause all work that objects and runs would start by themselves. Nothing else sets the key, and no process runs
// objects at that time. So a process that has once found the key missing need not look again.
import { asRunningWork, sleep, withoutContext } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Store } from "@coterie/store";
import { shares } from "../core/storage/reserve-shares.ts";
import { defaultPrefix } from "../options.ts";
import type { Parts } from "./parts.ts";

/** This one key pauses the objects of all prefixes. */
export const pausedKey: string = `${defaultPrefix}paused`;

export const resumeAdvice: string = `delete the store's key ${pausedKey}, for example with: npx @coterie/server delete '${pausedKey}'`;

const pollMs = 1_000;

/** Call this before any process runs objects. It also works in a full store. Throws the store's errors. */
export async function pauseObjects(store: Store, wait: Wait): Promise<void> {
  await asRunningWork(() => store.put(pausedKey, "", wait), shares.whole);
}

/** Whether alarms, the steps of runs and the hooks of lost connections must wait. */
export class Pause {
  isOn = false;

  /** Reads the key, and watches it for as long as it exists. Throws the store's errors. */
  async start(parts: Parts, wait: Wait): Promise<void> {
    this.isOn = (await parts.store.get(pausedKey, wait)) !== null;
    if (!this.isOn) return;
    parts.host.warn(`A restore has paused all alarms and workflows. To resume them, ${resumeAdvice}`);
    withoutContext(() => this.#awaitResume(parts)).catch(() => {});
  }

  async #awaitResume({ host, store, stopped: signal }: Parts): Promise<void> {
    while (this.isOn) {
      await sleep(host.clock, pollMs, signal);
      this.isOn = (await store.get(pausedKey, { signal }).catch(() => "unknown")) !== null;
    }
  }
}
