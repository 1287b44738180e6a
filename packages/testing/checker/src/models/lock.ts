import { describeValue } from "../arguments.ts";
import { HistoryError } from "../errors.ts";
import { illegal, type Model, type Seen, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a lock. `owner` is the client that acquires or releases it. */
export type LockInput =
  | { readonly op: "acquire"; readonly owner: string | number }
  | { readonly op: "release"; readonly owner: string | number };

/** Whether the lock was acquired or released. `acquire` may return a fencing token (a number) instead of true. */
export type LockOutput = boolean | number;

/** The holder of the lock, and the highest fencing token so far. */
export interface LockState {
  readonly holder: string | number | null;
  readonly token: number;
}

/**
 * A lock with one holder at a time, which does not expire. It is not reentrant, and only its holder can release it. Fencing tokens must
 * increase.
 */
export const lock: Model<LockState, LockInput, LockOutput> = {
  name: "lock",
  ...acceptOps({ acquire: { owner: "string or number" }, release: { owner: "string or number" } }),
  initial: () => ({ holder: null, token: Number.NEGATIVE_INFINITY }),
  step(state, input, output) {
    switch (input.op) {
      case "acquire":
        return acquire(state, input.owner, output);
      case "release": {
        const released = state.holder === input.owner;
        if (output !== unseen && output !== released) return illegal;
        return released ? { ...state, holder: null } : state;
      }
      default:
        throw unknownOperation("lock", input);
    }
  },
  verifies: () => true,
  readOnly: (_input, output) => output === false,
  describe: (input, output) => `${input.op} by ${input.owner} → ${formatValue(output)}`,
};

function acquire(
  state: LockState,
  owner: string | number,
  output: Seen<LockOutput>,
): LockState | typeof illegal {
  const free = state.holder === null;
  if (output === unseen) return free ? { ...state, holder: owner } : state;
  // Any other output would count as a success, and a token in it would not be compared.
  if (typeof (output ?? true) !== "boolean" && typeof output !== "number")
    throw new HistoryError(
      `acquire must return a boolean or a fencing token as a number, not ${describeValue(output)}`,
    );
  if ((output !== false) !== free) return illegal;
  if (typeof output !== "number") return free ? { ...state, holder: owner } : state;
  return output > state.token ? { holder: owner, token: output } : illegal;
}
