import { createHash } from "node:crypto";
import type { Socket } from "node:net";
import type { Clock, Wait } from "@coterie/ports";
import type { AmqpError } from "../../amqp/codes.ts";
import { type Arguments, methodBytes } from "../../amqp/methods.ts";
import { configuredTags } from "../../core/access/access.ts";
import type { ClientDetails } from "../../core/access/details.ts";
import { type Claim, configuredProof, proofOf, refusalOf } from "../../core/access/entering.ts";
import type { Configured, PasswordHash, Right } from "../../core/access/records.ts";
import type { State } from "../../core/state.ts";
import { certificateNames } from "../connections/tls.ts";
import { hashPassword, isPassword, saltBytes } from "./passwords.ts";

/** An authenticated user. */
export interface Login {
  readonly user: string;
  readonly tags: readonly string[];
  /** Lets the state machine check that the password is still the same. */
  readonly proof: string;
}

export interface Credentials {
  readonly user: string;
  readonly password: string;
  /** Whether the client is on this machine. Only then can `guest` log in. */
  readonly isLocal: boolean;
}

export type Entering = Omit<Arguments<"client.enter">, "user"> &
  Pick<ClientDetails, "protocol"> &
  Partial<Pick<ClientDetails, "properties" | "clientId">>;

/** The login of requests from this process. It has all rights. */
export const ownLogin: Login = { user: "", tags: configuredTags, proof: configuredProof };

/** The part of the node that logins need. */
interface LoginNode {
  readonly clock: Clock;
  readonly machine: { readonly state: State };
  readonly settings: { readonly users: Readonly<Record<string, string>>; readonly vhosts: readonly string[] };
  catchUp(wait: Wait): Promise<void>;
}

/** How long a login waits for the changes that this node has not applied yet. */
const catchUpMs = 3_000;
/** Client properties are in every snapshot, so longer ones are dropped. */
const propertiesLengthMax = 4_096;

/** Authenticates the clients of all protocols, by the node's options and its copy of the state. */
export class Logins {
  readonly configured: Configured;
  readonly #node: LoginNode;
  #hasCaughtUp = false;

  constructor(node: LoginNode) {
    const { users, vhosts } = node.settings;
    this.#node = node;
    this.configured = {
      get users() {
        return Object.keys(users);
      },
      vhosts,
    };
  }

  /** The user's password hash. Undefined if there is no such user. */
  passwordOf(user: string): PasswordHash | undefined {
    const { access } = this.#node.machine.state;
    const { users } = this.#node.settings;
    const stored = access.users.get(user)?.record.password;
    if (stored) return stored;
    if (!Object.hasOwn(users, user) || proofOf(access, user) === undefined) return undefined;
    // The salt comes from the name, so that all nodes list the same hash.
    const salt = createHash("sha256").update(user).digest().subarray(0, saltBytes);
    return hashPassword(users[user]!, salt, "sha256");
  }

  #loginOf(user: string): Login {
    const { access } = this.#node.machine.state;
    return {
      user,
      tags: access.users.get(user)?.record.tags ?? configuredTags,
      proof: proofOf(access, user)!,
    };
  }

  /** Undefined if the login fails. */
  check({ user, password, isLocal }: Credentials): Login | undefined {
    const known = this.passwordOf(user);
    const isRight = known !== undefined && isPassword(password, known);
    return isRight && (user !== "guest" || isLocal) ? this.#loginOf(user) : undefined;
  }

  /** Like `check`, but knows a user that was just added on another node, or was deleted while this node was down. */
  async verify(credentials: Credentials): Promise<Login | undefined> {
    const login = this.#hasCaughtUp ? this.check(credentials) : undefined;
    if (login !== undefined) return login;
    await this.catchUp();
    return this.check(credentials);
  }

  /** Waits a short time for changes that were committed on other nodes. Without a majority, this node's copy must do. */
  async catchUp(): Promise<void> {
    try {
      await this.#node.catchUp({ timeoutMs: catchUpMs });
      this.#hasCaughtUp = true;
    } catch {}
  }

  /** The user that the client's certificate names: by its distinguished name, or else by its common name. */
  certified(socket: Socket): Login | undefined {
    // A common name must not pose as another certificate's distinguished name.
    const user = certificateNames(socket)
      .filter((name, i) => i === 0 || !name.includes("=") || this.configured.users.includes(name))
      .find((name) => this.passwordOf(name) !== undefined);
    return user === undefined ? undefined : this.#loginOf(user);
  }

  #claimOf({ user, proof }: Login, vhost: string): Claim {
    return { user, proof, vhost, isConfiguredVhost: this.configured.vhosts.includes(vhost) };
  }

  /** Why the user may not open the vhost, by this node's copy of the state. */
  refusal(login: Login, vhost: string): AmqpError | undefined {
    return refusalOf(this.#node.machine.state.access, this.#claimOf(login, vhost));
  }

  may(login: Login, vhost: string, right: Right, name: string): boolean {
    const { access } = this.#node.machine.state;
    return this.refusal(login, vhost) === undefined && access.may(login.user, vhost, right, name);
  }

  /** The method that registers a connection in the log. */
  enter(login: Login, { protocol, properties = {}, clientId, ...client }: Entering): Uint8Array {
    const { clock } = this.#node;
    const details: ClientDetails = {
      protocol,
      connectedAt: Math.floor(clock.wall()),
      properties: JSON.stringify(properties).length <= propertiesLengthMax ? properties : {},
      ...(clientId !== undefined && { clientId }),
    };
    const about = Buffer.from(JSON.stringify(details));
    return methodBytes("client.login", { ...client, ...this.#claimOf(login, client.vhost), about });
  }
}
