import type { Host } from "@coterie/node-kit";
import type { Entry } from "../gen/dht.ts";
import type { WireLimits } from "./codecs.ts";

/** Warns of settings that do not fit the members or their messages. These come from other nodes, so they must not stop this one. */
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

  /** Call with a received entry that is refused. */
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

  mergeDiffers(): void {
    this.#warn(
      "merge",
      "is set on some nodes and not on others. These nodes ignore each other. Use the same options on all nodes, and empty the folders of those that were wrong.",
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
