import { createHash, randomBytes } from "node:crypto";
import type { Chosen } from "@coterie/options";
import { type Identity, superUser } from "../../core/acl.ts";
import type { ZooKeeperOptions } from "../../options.ts";
import { challenge, verifyResponse } from "./digest-md5.ts";

type Settings = Pick<Chosen<ZooKeeperOptions>, "superDigest" | "superUsers" | "users" | "requiredSchemes">;

/** The identities that a client has proved. The first one is the client's IP address. */
export class Authentication {
  readonly who: Identity[];
  readonly #address: string;
  readonly #settings: Settings;
  /** The nonce of the pending challenge. */
  #nonce: string | undefined;

  /** `subject`: the name in the client's verified certificate. */
  constructor(address: string, settings: Settings, subject?: string) {
    this.#address = address;
    this.#settings = settings;
    this.who = [{ scheme: "ip", id: address }];
    if (subject) this.#add({ scheme: "x509", id: subject });
  }

  /** Whether the client has an identity of a required scheme, or no scheme is required. */
  get isAdmitted(): boolean {
    const { requiredSchemes } = this.#settings;
    return requiredSchemes.length === 0 || this.who.some(({ scheme }) => requiredSchemes.includes(scheme));
  }

  /** Adds an identity. Returns false for an unknown scheme. */
  authenticate(scheme: string, proof: Uint8Array): boolean {
    if (scheme === "ip") return this.#add({ scheme, id: this.#address });
    if (scheme === "x509") return this.who.some((one) => one.scheme === scheme);
    if (scheme !== "digest") return false;
    const given = Buffer.from(proof);
    const [user] = given.toString("utf8").split(":", 1);
    const id = `${user}:${createHash("sha1").update(given).digest("base64")}`;
    if (id === this.#settings.superDigest) this.#add(superUser);
    return this.#add({ scheme, id });
  }

  /** Returns SASL's next token for the client. Null: no users are configured. Undefined: the login has failed. */
  saslStep(token: Uint8Array): Uint8Array | null | undefined {
    const { users } = this.#settings;
    if (Object.keys(users).length === 0) return null;
    if (this.#nonce === undefined) {
      this.#nonce = randomBytes(16).toString("hex");
      return Buffer.from(challenge(this.#nonce));
    }
    const proved = verifyResponse(Buffer.from(token).toString(), this.#nonce, users);
    this.#nonce = undefined;
    if (proved === undefined) return undefined;
    this.#add({ scheme: "sasl", id: proved.user });
    return Buffer.from(proved.token);
  }

  #add(one: Identity): true {
    if (one !== superUser && this.#settings.superUsers.includes(`${one.scheme}:${one.id}`))
      this.#add(superUser);
    if (!this.who.some(({ scheme, id }) => scheme === one.scheme && id === one.id)) this.who.push(one);
    return true;
  }
}
