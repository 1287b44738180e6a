/** The time limit that a call began with. It travels with the call, whose `timeoutMs` is only the time that is left. */
export interface TimeLimit {
  readonly ms: number;
  /** Whether the time starts again whenever an earlier call succeeds. Such a call is never shed. */
  readonly isRenewed?: boolean;
}
