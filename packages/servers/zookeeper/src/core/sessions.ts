/** The replicated state of a session. */
export interface Session {
  /** Clients need the password to move the session to another connection. */
  readonly password: Uint8Array;
  readonly timeoutMs: number;
  /** The name of the session's latest connection. Writes from earlier connections are rejected. */
  connection: string;
  /** In log time. */
  expiresAt: number;
}

/** All sessions with their expiry times in log time. While there is no leader, log time stops, so no session expires. */
export class Sessions {
  readonly all: Map<bigint, Session> = new Map();
  /** Log time of the latest entry. From a restart to the next entry: the latest time at which a session was renewed. */
  time = 0;
  /** No session expires before this log time. */
  nextDue: number = Number.POSITIVE_INFINITY;

  open(id: bigint, session: Omit<Session, "expiresAt">, time: number): void {
    this.all.set(id, { ...session, expiresAt: 0 });
    this.touch(id, time);
  }

  /** Adds a session from a snapshot. */
  restore(id: bigint, session: Session): void {
    this.all.set(id, session);
    this.time = Math.max(this.time, session.expiresAt - session.timeoutMs - 1);
    this.nextDue = Math.min(this.nextDue, session.expiresAt);
  }

  touch(id: bigint, time: number): void {
    const session = this.all.get(id);
    if (session === undefined) return;
    session.expiresAt = time + session.timeoutMs + 1;
    this.nextDue = Math.min(this.nextDue, session.expiresAt);
  }

  /** Returns the expired sessions. Searches for them only if a session may have expired. */
  expired(time: number): readonly bigint[] {
    this.time = time;
    if (time < this.nextDue) return [];
    this.nextDue = Number.POSITIVE_INFINITY;
    const ended: bigint[] = [];
    for (const [id, { expiresAt }] of this.all)
      if (expiresAt <= time) ended.push(id);
      else this.nextDue = Math.min(this.nextDue, expiresAt);
    return ended;
  }
}
