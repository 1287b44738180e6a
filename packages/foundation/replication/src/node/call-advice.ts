import type { ConsensusErrors, ConsensusEvents } from "@coterie/log-engine";
import { type Host, TimeoutError } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";

export const eventNames: Readonly<Record<keyof ConsensusEvents, true>> = {
  failed: true,
  "lost-disk": true,
  role: true,
  members: true,
  unreachable: true,
  disagreement: true,
  diverged: true,
  snapshot: true,
  restored: true,
  applied: true,
  contact: true,
};

/** One list for all calls, because programs pass one object to several of them. */
const documented = [
  "signal",
  "timeoutMs",
  "once",
  "answerBytesMax",
  "consistency",
  "maxStalenessMs",
  "force",
  "leaderOnly",
];
const known = new Set([...documented, "raisesTo", "endsAtSilence", "timeLimit", "caller"]);

/** Prepares the options of a member's calls. */
export class CallOptions {
  readonly #isStrict: boolean;
  readonly #errors: ConsensusErrors;

  /** Without `isStrict`, only `timeout` is refused, because a service passes on its own callers' options. */
  constructor(isStrict: boolean, errors: ConsensusErrors) {
    this.#errors = errors;
    this.#isStrict = isStrict;
  }

  /** Throws `OptionError` for an unknown option. */
  checked<Options extends Wait | undefined>(call: string, options: Options): Options {
    if (typeof options !== "object" || options === null) return options;
    if (!this.#isStrict && !("timeout" in options)) return options;
    for (const name in options)
      if (!known.has(name))
        refuseUnknown(call, { [name]: options[name as keyof Wait] }, documented, this.#errors.OptionError);
    return options;
  }

  refuseLeaderOnly(call: string, options: { readonly leaderOnly?: boolean | undefined }): void {
    if (options?.leaderOnly)
      throw new this.#errors.OptionError(
        `${call} continues under any leader, so it has no leaderOnly. Use remove, replace or promote.`,
      );
  }
}

/** Turns a throw into a rejection. Unlike an async function, it does not delay the result. */
export function rejecting<Result>(call: () => Promise<Result>): Promise<Result> {
  try {
    return call();
  } catch (error) {
    return Promise.reject(error);
  }
}

/** Adds to the message of a timeout which of these nodes the host has no address for. */
export function noteMissingAddresses(
  error: unknown,
  { id, transport }: Pick<Host, "id" | "transport">,
  nodes: readonly NodeId[],
): void {
  if (!(error instanceof TimeoutError) || !transport.link) return;
  const missing = nodes.filter((node) => node !== id && transport.link!(node) === undefined);
  const text = ` This host has no address for ${missing.join(", ")}: pass peers to createHost.`;
  if (missing.length > 0 && !error.message.endsWith(text)) error.message += text;
}

/** Adds to the message of a timeout why the group has no leader. */
export function noteObstacle(error: unknown, obstacle: string | undefined): void {
  if (error instanceof TimeoutError && obstacle !== undefined && !error.message.includes(obstacle))
    error.message += ` ${obstacle}`;
}
