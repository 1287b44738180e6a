// Snapshots contain the names of all fields in this file.

/** A file's content: text or bytes. */
export type Content = string | Uint8Array;

/** Access rights to a file: each field names a list of clients. Without a list, only members have the right. */
export interface Acl {
  readonly read?: string | undefined;
  readonly write?: string | undefined;
  /** The clients that may change the ACL. */
  readonly change?: string | undefined;
}

/** A file, which may also have children. */
export interface FileState {
  content: Content;
  /** The revision that created the file. Earlier files with the same path had lower revisions. */
  readonly instance: number;
  /** The revision that wrote the content. */
  revision: number;
  /** The session that an ephemeral file belongs to; null for other files. */
  readonly owner: number | null;
  /** The names of the file's children, sorted. */
  readonly children: string[];
  acl?: Acl;
  /** The revision that set the ACL; undefined if the ACL is inherited. */
  aclRevision?: number;
}

/** A change to a file. */
export interface Change {
  readonly revision: number;
  readonly path: string;
  /** `rights`: the file's ACL has changed. */
  readonly type: "created" | "written" | "removed" | "rights";
}

/** A change that is kept for watches, with the list of clients that could read the file at that time. */
export interface KeptChange extends Change {
  readonly readers?: string | undefined;
}

/** A session. When it ends, its ephemeral files are removed and its locks released. */
export interface SessionState {
  /** The node that opened the session. */
  readonly client: string;
  readonly ttlMs: number;
  /** The log time at which the lease expires. */
  expiresAt: number;
  readonly files: Set<string>;
  /** The lock name of each request, held or waiting, by request number. The client numbers its requests. */
  readonly requests: Map<number, string>;
  /** Whether the session can only be closed, and no longer renewed or used. */
  isRevoked?: true;
}

/** Identifies a request for a lock. The client numbers its requests. */
export interface Request {
  readonly session: number;
  readonly request: number;
}

/** A request for a lock, with its options. */
export interface Claim extends Request {
  /** The maximum number of simultaneous holders, including this request. */
  readonly places: number;
  /** How long other clients must wait for the lock if this holder's session is lost. */
  readonly delayMs: number;
  /** The log time of the grant. A snapshot may lack it, so no command may depend on it. */
  readonly since?: number;
}

/** A lock that is held, or that waits for a delay to end. Free locks are not stored. */
export interface LockState {
  readonly holders: Claim[];
  /** The revision that granted the lock to the first of the current holders. */
  token: number;
  /** Waiting requests, first come, first served. */
  readonly waiting: Claim[];
  /** The latest holder, for error messages. */
  client: string;
  /** The lock is not granted before this log time. */
  freeAt: number;
}

/** The folders that a session caches. */
export interface CopyState {
  /** The session's copy includes every change up to this revision. */
  seen: number;
  /** The cached folders, by request number. */
  readonly folders: Map<number, string>;
  /** Whether the copy belongs to a client. Clients may lose the right to read it, so rights changes wait for this copy too. */
  isClients?: boolean;
}

/** The replicated state. It consists of plain values, which snapshots contain without conversion. */
export interface State {
  /** Counts file changes and granted locks, so each of them has its own revision. */
  revision: number;
  /** The total size of all paths and contents. */
  bytes: number;
  readonly files: Map<string, FileState>;
  readonly sessions: Map<number, SessionState>;
  readonly locks: Map<string, LockState>;
  /** Locks that wait for a delay to end. */
  readonly delayed: Set<string>;
  /** The sessions with caches, for which writers wait. */
  readonly copies: Map<number, CopyState>;
  /** Counts how often a cache has caught up or was closed. */
  settled: number;
  /** No lease and no delay ends before this log time. */
  nextExpiry: number;
  /** The latest changes, oldest first. Changes up to the revision `forgotten` are no longer kept. */
  changes: KeptChange[];
  forgotten: number;
  /** The revisions between each pair were skipped by a restore or a recovery. The lost changes had such revisions. */
  gaps?: (readonly [after: number, until: number])[];
}

export function emptyState(): State {
  return {
    revision: 0,
    bytes: 0,
    files: new Map([["/", { content: "", instance: 0, revision: 0, owner: null, children: [] }]]),
    sessions: new Map(),
    locks: new Map(),
    delayed: new Set(),
    copies: new Map(),
    settled: 0,
    nextExpiry: Number.POSITIVE_INFINITY,
    changes: [],
    forgotten: 0,
  };
}
