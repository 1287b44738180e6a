import type { Random } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Carrier } from "../carrier.ts";
import type { Welcome } from "../frames.ts";

export interface LinkOptions {
  /** Its wake-ups must not keep the process running. */
  readonly clock: Clock;
  readonly random: Random;
  /** The second part of the client's id: at most 32 small letters and digits, which no other client uses. Default: random. */
  readonly name?: string | undefined;
  /** Connects to a gateway, and to the next one on each call. An `OptionError` stops the link, as do several of `AccessDeniedError`. */
  readonly dial: (signal: AbortSignal) => Promise<Carrier>;
  /** How many addresses `dial` takes in turn. Default: 1. */
  readonly addresses?: number;
  /** Called when the link begins or ceases to need the process. */
  readonly keepAlive?: (isNeeded: boolean) => void;
  /** Gets the reports about a lost connection, until `Link.report` is replaced. */
  readonly warn?: (text: string) => void;
  /** The time within which the link leaves a silent gateway while a call or a poll waits. Default: 3,000. */
  readonly silenceMs?: number;
  /** Whether `dial` leads to one node on this machine. The link then makes one attempt at a time, and does not pace its data. */
  readonly isLocal?: boolean;
  /** The code of a timeout in the nodes' logs. Either end may notice a timeout first. Default: `LOG_TIMEOUT`. */
  readonly timeoutCode?: string;
  readonly token?: LinkToken;
}

/** Looks after the token that `dial` sends. */
export interface LinkToken {
  /** If true, the link asks for a pass, and once it has connected, an `AccessDeniedError` no longer stops it. */
  readonly mayChange: boolean;
  /** Throws if the link must not continue with this welcome. */
  demandSameClient(earlier: Welcome, next: Welcome): void;
  onConnected(welcome: Welcome): void;
  metrics(): Readonly<Record<string, number>>;
}
