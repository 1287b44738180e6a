import type { Host } from "@coterie/host";
import type { Replica } from "../core/storage/replica.ts";
import type { Entry } from "../gen/dht.ts";
import type { WireLimits } from "./codecs.ts";

/** Warns of settings that do not fit the data or the members. These come from other nodes too, so they must not stop this one. */
export class SettingWarnings {
  readonly #host: Host;
  readonly #name: string;
  readonly #limits: WireLimits;
  readonly #warned: Set<string> = new Set();

  constructor(host: Host, name: string, limits: WireLimits) {
    this.#host = host;
    this.#name = name;
    this.#limits = limits;
  }

  /** Call with each stored or received entry. */
  checkEntry({ key, value }: Entry): void {
    const { keyLengthMax, valueBytesMax } = this.#limits;
    const advice =
      "Nodes with this limit refuse it, together with the entries that are copied with it. Raise the limit on all nodes.";
    if (key.length > keyLengthMax)
      this.#warn("keyLengthMax", `is below the ${key.length} characters of a stored key. ${advice}`);
    if (value.length > valueBytesMax)
      this.#warn(
        "valueBytesMax",
        `is below the ${value.length} bytes of the key ${JSON.stringify(key)}. ${advice}`,
      );
  }

  /** Call at the start, with what the folder holds. */
  checkStored({ state, store }: Replica, copies: number): void {
    for (const { entry } of store.values()) this.checkEntry(entry);
    if (state.members > copies)
      this.#warn(
        "copies",
        `is ${copies}, but this folder had ${state.members}. Calls still need a majority of ${state.members}, so keys can become unreadable. Restore the option. For fewer copies, write the values to a table with another name.`,
      );
  }

  zoneFailed(error: unknown): void {
    this.#warn("zoneOf", `threw ${String(error)}. Such a node keeps its last zone, or is its own zone.`);
  }

  #warn(option: string, text: string): void {
    if (this.#warned.has(option)) return;
    this.#warned.add(option);
    this.#host.warn(`The option ${option} of the table "${this.#name}" ${text}`);
  }
}
