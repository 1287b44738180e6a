import { decodeTextFile } from "@coterie/options";
import { ZooKeeperOptionError } from "../errors.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { usersOf } from "./jaas.ts";
import type { Properties } from "./properties.ts";
import { isOff, type Machine } from "./sources.ts";

const betweenServers = "Remove it, and encrypt and authenticate the servers' links with --secret-file.";
const kerberos = "Kerberos is not available: use client certificates, or SASL with DIGEST-MD5.";
const proxy = "Remove it, and put a proxy with TLS in front of this port.";

/** What to do instead of a setting that is not supported. */
const advice: readonly (readonly [RegExp, string])[] = [
  [/^(sslQuorum|portUnification|quorum\.auth\.)/, betweenServers],
  [/kerberos|auth_to_local/i, kerberos],
  [/^(admin|metricsProvider)\./, proxy],
  [/^client\.portUnification/, "Use secureClientPort for TLS, and clientPort for other clients."],
  [
    /^requireClientAuthScheme/,
    "ZooKeeper ignores it too. Remove it, or use sessionRequireClientSASLAuth=true.",
  ],
  [/authProvider/, "The available schemes are digest, ip, sasl and x509."],
];

/** Keys that may concern security. The pattern is wide, so that it also covers keys of later versions of ZooKeeper. */
const sensitive = /ssl|tls|https|sasl|auth|kerberos|acl|secur|super|x509|unification|audit/i;

/** Keys that concern only clients, tuning, or details of a feature whose main key is rejected. */
const harmless =
  /^(sasl\.client.*|client\.secure|ssl\.quorum\..*|sslQuorumReloadCertFiles|quorum\.auth\.(learner|server|kerberos)\..*|ssl\.hostnameVerification|ssl\.handshakeDetectionTimeoutMillis|netty\..*|enableEagerACLCheck|audit\.impl\.class|metricsProvider\.className|oraclePath)$/;

/** Keys whose value is supported if it matches. For all other keys, only "off" is. */
const supportedValues: readonly (readonly [key: RegExp, value: RegExp])[] = [
  [/^authProvider\./, /^org\.apache\.zookeeper\.server\.auth\.(SASL|X509|Digest|IP)AuthenticationProvider$/],
  [/^ssl\.authProvider$/, /^x509$/],
  [/^DigestAuthenticationProvider\.enabled$/, /^true$/i],
  [/^DigestAuthenticationProvider\.digestAlg$/, /^SHA-?1$/i],
];

/** Throws for security settings that no code has read. Returns the other unread keys. */
export function refuseUnsupported(properties: Properties, hasTls: boolean): string[] {
  const ignored: string[] = [];
  const problems: string[] = [];
  for (const key of properties.unread()) {
    const value = properties.text(key)!;
    const supported = supportedValues.find(([pattern]) => pattern.test(key))?.[1];
    // Without a secure port, ZooKeeper does not use these keys either.
    const isUnused = !hasTls && key.startsWith("ssl.");
    if (isUnused || !sensitive.test(key) || harmless.test(key)) ignored.push(key);
    else if (!(supported?.test(value) ?? isOff(value))) {
      const instead = advice.find(([pattern]) => pattern.test(key))?.[1] ?? "Remove it to start without it.";
      // The message omits the value, which may be a password.
      problems.push(properties.error(key, `is a security setting that is not supported. ${instead}`).message);
    }
  }
  if (problems.length > 0) throw new ZooKeeperOptionError(problems.join("\n"));
  return ignored;
}

/** Reads the users, the super users and the required schemes. `jaas`: the flag `--jaas`. */
export async function authenticationOf(
  properties: Properties,
  jaas: string | undefined,
  machine: Machine,
): Promise<Pick<ZooKeeperOptions, "users" | "superUsers" | "requiredSchemes">> {
  const named = properties.text("java.security.auth.login.config")?.replace(/^=?(file:(\/\/)?)?/, "");
  const file = jaas ?? named;
  const section = properties.text("sasl.serverconfig");
  const isEnforced = properties.strictFlag("enforce.auth.enabled");
  const schemes = properties.list("enforce.auth.schemes") ?? [];
  const needsSasl = properties.strictFlag("sessionRequireClientSASLAuth");
  if (isEnforced && !needsSasl && schemes.length === 0)
    throw properties.error("enforce.auth.enabled", "needs enforce.auth.schemes, such as sasl or x509.");
  const superUsers = properties
    .keys(/^(X509AuthenticationProvider\.superUser|superUser(\..+)?)$/)
    .map((key) => `${key.startsWith("X509") ? "x509" : "sasl"}:${properties.text(key)}`);
  return {
    users: file === undefined ? {} : usersOf(decodeTextFile(await machine.read(file)), section),
    superUsers,
    requiredSchemes: needsSasl ? ["sasl"] : isEnforced ? schemes : [],
  };
}
