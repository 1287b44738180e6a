import { createHash, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import type { Disk } from "@coterie/storage";
import { ApiError } from "../api.ts";
import { openStored, type Stored } from "./stored.ts";

export const sessionMs = 30 * 24 * 3_600_000;
const accountsMax = 500;
/** For each account. A further sign-in ends the oldest session. */
const sessionsMax = 10;
/** After this many wrong passwords in a row, an account allows one attempt in each `pauseMs`. */
const failuresMax = 10;
const pauseMs = 60_000;

interface Password {
  readonly salt: string;
  readonly hash: string;
}

interface StoredSession {
  readonly user: string;
  readonly endsMs: number;
}

/** The two halves of a session's secret: see `Session`. */
export interface Secret {
  readonly cookie: string;
  readonly key: string;
}

const random = (): string => randomBytes(24).toString("base64url");

/** Only this hash is stored, so that a copy of the server's folder opens no session. */
const idOf = ({ cookie, key }: Secret): string =>
  createHash("sha256").update(`${cookie} ${key}`).digest("base64url");

const hashOf = (password: string, salt: string): Promise<Buffer> =>
  new Promise((resolve, reject) =>
    scrypt(password.normalize(), salt, 32, { N: 2 ** 15, p: 3, maxmem: 2 ** 26 }, (error, hash) =>
      error ? reject(error) : resolve(hash),
    ),
  );

/** Local accounts and their sessions. */
export class Accounts {
  readonly #passwords: Stored<Password>;
  readonly #sessions: Stored<StoredSession>;
  readonly #failures = new Map<string, { readonly count: number; readonly lastMs: number }>();

  static async open(disk: Disk): Promise<Accounts> {
    return new Accounts(await openStored(disk, "notes/accounts"), await openStored(disk, "notes/sessions"));
  }

  private constructor(passwords: Stored<Password>, sessions: Stored<StoredSession>) {
    this.#passwords = passwords;
    this.#sessions = sessions;
  }

  has(user: string): boolean {
    return this.#passwords.entries.has(user);
  }

  async create(user: string, password: string): Promise<void> {
    if (!/^[a-z0-9][a-z0-9._-]{0,31}$/.test(user))
      throw new ApiError(400, "Choose a name of up to 32 letters (a to z), digits, dots and dashes.");
    if (password.length < 8) throw new ApiError(400, "Choose a password of at least 8 characters.");
    const salt = random();
    const hash = (await hashOf(password, salt)).toString("base64url");
    await this.#passwords.change((passwords) => {
      if (passwords.has(user)) throw new ApiError(409, `The name ${user} is taken. Choose another one.`);
      if (passwords.size >= accountsMax) throw new ApiError(507, "This server takes no more accounts.");
      passwords.set(user, { salt, hash });
    });
  }

  async checkPassword(user: string, password: string): Promise<void> {
    const wrong = new ApiError(401, "The name or the password is wrong.");
    const stored = this.#passwords.entries.get(user);
    if (stored === undefined) throw wrong;
    const { count = 0, lastMs = 0 } = this.#failures.get(user) ?? {};
    if (count >= failuresMax && Date.now() < lastMs + pauseMs)
      throw new ApiError(429, "There were too many wrong passwords. Try again in a minute.");
    // Counted first, so that attempts at the same time count too.
    this.#failures.set(user, { count: count + 1, lastMs: Date.now() });
    const hash = await hashOf(password, stored.salt);
    if (!timingSafeEqual(hash, Buffer.from(stored.hash, "base64url"))) throw wrong;
    this.#failures.delete(user);
  }

  async startSession(user: string): Promise<Secret> {
    const secret = { cookie: random(), key: random() };
    await this.#sessions.change((sessions) => {
      sessions.set(idOf(secret), { user, endsMs: Date.now() + sessionMs });
      const own = [...sessions].filter(([, session]) => session.user === user);
      for (const [id] of own.slice(0, -sessionsMax)) sessions.delete(id);
    });
    return secret;
  }

  /** Returns undefined if the session is unknown or has ended. */
  sessionOf(secret: Secret): StoredSession | undefined {
    const session = this.#sessions.entries.get(idOf(secret));
    return session !== undefined && Date.now() < session.endsMs ? session : undefined;
  }

  endSession(secret: Secret): Promise<void> {
    return this.#sessions.change((sessions) => sessions.delete(idOf(secret)));
  }
}
