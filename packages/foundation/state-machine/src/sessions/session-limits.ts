export interface SessionOptions {
  /** A session that is idle for this much log time ends. Default: one hour. */
  readonly sessionTimeoutMs?: number;
  /** The largest number of sessions. If there are more, the session that was idle longest ends. Default: 10,000. */
  readonly sessionsMax?: number;
  /** The number of unacknowledged results that are stored for each session. Default: 1,024. */
  readonly answersMax?: number;
}

export type SessionLimits = Readonly<Record<keyof SessionOptions, number>>;

/** Fills in the defaults. */
export function sessionLimits(options: SessionOptions = {}): SessionLimits {
  return {
    sessionTimeoutMs: options.sessionTimeoutMs ?? 3_600_000,
    sessionsMax: options.sessionsMax ?? 10_000,
    answersMax: options.answersMax ?? 1_024,
  };
}

export const limitsBytes = 24;

/** The limits in the order in which entries, snapshots and records store them: float64 each, little endian. */
export function limitNumbers({ sessionTimeoutMs, sessionsMax, answersMax }: SessionLimits): number[] {
  return [sessionTimeoutMs, sessionsMax, answersMax];
}

/** Undefined unless the bytes are three valid limits. */
export function decodeLimits(bytes: Uint8Array): SessionLimits | undefined {
  if (bytes.length !== limitsBytes) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, limitsBytes);
  const limits = {
    sessionTimeoutMs: view.getFloat64(0, true),
    sessionsMax: view.getFloat64(8, true),
    answersMax: view.getFloat64(16, true),
  };
  return limitNumbers(limits).every((value) => Number.isFinite(value) && value >= 1) ? limits : undefined;
}
