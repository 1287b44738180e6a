import { errorText, systemClock } from "@coterie/node-kit";
import { RefusedError, UnreachableError } from "./bucket.ts";

/** Credentials for S3, as the providers of the AWS SDK return them. */
export interface BackupCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
  readonly expiration?: Date | undefined;
}

export type CredentialsProvider = () => BackupCredentials | Promise<BackupCredentials>;

/** The SDK's providers also renew credentials this long before they expire. */
const renewBeforeMs = 300_000;
const askEveryMs = 10_000;

/** Keeps a provider's credentials until shortly before they expire, or until the server refuses them. */
export class Credentials {
  readonly #provider: CredentialsProvider;
  readonly #wall: () => number;
  #known: BackupCredentials | undefined;
  #asking: Promise<BackupCredentials> | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(provider: CredentialsProvider, wall: () => number = () => systemClock().wall()) {
    this.#provider = provider;
    this.#wall = wall;
  }

  async get(): Promise<BackupCredentials> {
    const [known, now] = [this.#known, this.#wall()];
    const leftMs = (known?.expiration?.getTime() ?? Number.POSITIVE_INFINITY) - now;
    const hasJustAsked = Math.abs(now - this.#askedAt) < askEveryMs;
    // A call that hangs must not block all later ones.
    if (!known || leftMs <= askEveryMs) return (hasJustAsked && this.#asking) || this.#ask();
    // A failure matters only once the known credentials expire.
    if (leftMs <= renewBeforeMs && !hasJustAsked) this.#ask().catch(() => {});
    return known;
  }

  forget(refused: BackupCredentials): void {
    if (this.#known === refused) this.#known = undefined;
  }

  #ask(): Promise<BackupCredentials> {
    const asking = this.#load().finally(() => {
      if (this.#asking === asking) this.#asking = undefined;
    });
    [this.#asking, this.#askedAt] = [asking, this.#wall()];
    return asking;
  }

  async #load(): Promise<BackupCredentials> {
    let given: Partial<BackupCredentials> | undefined;
    try {
      given = await this.#provider();
    } catch (cause) {
      throw new UnreachableError(`The function credentials has failed: ${errorText(cause)}`, { cause });
    }
    if (!given?.accessKeyId || !given.secretAccessKey)
      throw new RefusedError("The function credentials must return accessKeyId and secretAccessKey.");
    // Credentials from a file end with a line break.
    this.#known = {
      accessKeyId: String(given.accessKeyId).trim(),
      secretAccessKey: String(given.secretAccessKey).trim(),
      sessionToken: given.sessionToken?.trim() || undefined,
      expiration: given.expiration ? new Date(given.expiration) : undefined,
    };
    return this.#known;
  }
}
