export interface Backoff {
  readonly backoffMs: number;
  readonly backoffMsMax: number;
  /** The largest share by which a delay is shortened, from 0 to 1. */
  readonly jitter?: number | undefined;
}

/**
 * The delay before the next attempt, which doubles with each earlier failure. `attempt` names the failed attempt, and takes the
 * place of a random number. State machines use this function, so its results must never change.
 */
export function backoffOf(backoff: Backoff, earlierFailures: number, attempt: string): number {
  const { backoffMs, backoffMsMax, jitter } = backoff;
  const delayMs = Math.min(backoffMs * 2 ** earlierFailures, backoffMsMax);
  return jitter ? Math.ceil(delayMs * (1 - jitter * fractionOf(attempt))) : delayMs;
}

/** Spreads similar texts evenly from 0 to below 1. */
function fractionOf(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) {
    hash = Math.imul(hash + text.charCodeAt(i), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return (Math.imul(hash, 0x9e3779b1) >>> 0) / 2 ** 32;
}
