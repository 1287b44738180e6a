import { shareClass } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/**
 * A part of the stack needs `group`, which has not begun, because the nodes in `missing` do not run it or do not answer.
 * If `missing` is empty, the part is still opening or catching up.
 * - May have happened: no
 * - What to do: Start these nodes with the release that has the group, or remove them. The group then begins by itself.
 */
export class NotBegunError extends Error {
  readonly code = "STACK_NOT_BEGUN";
  override readonly name = "NotBegunError";
  readonly mayCommit = false;
  readonly group: string;
  readonly missing: readonly NodeId[];

  constructor(group: string, missing: readonly NodeId[]) {
    super(
      missing.length === 0
        ? `Group "${group}" is beginning. Try again in a moment.`
        : `Group "${group}" begins once all nodes run it. It waits for ${missing.join(", ")}: start these nodes with this release, or remove them.`,
    );
    this.group = group;
    this.missing = missing;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NotBegunError, "stack.NotBegunError");
}

/**
 * This node cannot join, remove another node or take work now. The message says why.
 * - May have happened: yes
 * - What to do: Unless `isFinal` says that this node was removed, correct the cause, and repeat the call. A join or a removal continues where it has stopped.
 */
export class MembershipError extends Error {
  readonly code = "STACK_MEMBERSHIP";
  override readonly name = "MembershipError";
  /** Whether this node was removed, so that no repetition can succeed. */
  readonly isFinal: boolean;

  constructor(message?: string, options?: ErrorOptions & { readonly isFinal?: boolean }) {
    super(message, options);
    this.isFinal = options?.isFinal ?? false;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(MembershipError, "stack.MembershipError");
}

/** What to do about a group that has begun, but that some nodes do not run. */
export const wayOut = (group: string): string =>
  `Run the release with that group on all nodes, without waiting for a new folder to be ready. Or run it on none, and delete its data with stack.drop("${group}").`;
