// The calls between `connect` and `serveClients`. Results are encoded once more, so that the node notices one that cannot be.
import type { Change } from "@coterie/log-engine";

export interface Requests {
  readonly propose: { readonly group: string; readonly command: unknown; readonly key?: string | undefined };
  readonly read: { readonly group: string; readonly query: unknown; readonly shard?: number | undefined };
  /** `silenceMs`: how long the shard may be silent. An empty page means that it has answered. */
  readonly changes: {
    readonly group: string;
    readonly shard?: number | undefined;
    readonly after?: string | undefined;
    readonly silenceMs: number;
  };
  readonly shards: { readonly group: string };
  /** `isRepeat`: an earlier attempt may have run. The node then runs only a repeatable method. */
  readonly call: { readonly method: string; readonly input: unknown; readonly isRepeat: boolean };
}

export interface Results {
  readonly propose: unknown;
  readonly read: { readonly answer: unknown; readonly position: string; readonly shard: number };
  readonly changes: readonly Change<unknown>[];
  readonly shards: number;
  /** Null if the method was not repeated. */
  readonly call: { readonly result: unknown } | null;
}

/** The name of the gateway's service. */
export const service = "app";
export const silenceMsMax = 10_000;

/** Whether an HTTP header can carry this secret. */
export const isSecret = (value: unknown): value is string =>
  typeof value === "string" && /^[!-~]{1,1024}$/.test(value);
