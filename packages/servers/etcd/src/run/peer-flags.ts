import { EtcdOptionError } from "../errors.ts";
import { nodeIdOf } from "../service/members.ts";
import { peerTls } from "./flag-table.ts";
import type { FlagValues } from "./flag-values.ts";

/** How a server takes part in its cluster. */
export interface PeerConfiguration {
  /** The node id for an empty data folder. */
  readonly id: string;
  readonly name: string | undefined;
  /** The addresses at which the members reach each other, by member name. Empty for a single server. */
  readonly members: ReadonlyMap<string, string>;
  /** The address on which the server listens for other members, if it differs from the announced address. */
  readonly listen: string | undefined;
  /** The URLs at which other members reach this server. */
  readonly peerUrls: readonly string[];
  /** Whether the server joins a running cluster. */
  readonly joins: boolean;
  readonly cluster: string | undefined;
  readonly insecure: boolean;
  readonly secretFile: string | undefined;
  /** Set for a single server that admits no other member: what to do before adding one. */
  readonly closedAdvice: string | undefined;
}

const everyInterface = /^(0\.0\.0\.0|\[::\]):/;
const loopback = /^(127\.[\d.]+|localhost|\[::1\]):/;
const secretAdvice = "give every member the same --secret-file, a file with a long random text";
/** For a single server whose flags say nothing about other members. */
export const defaultAdvice: string = `Restart this server with --listen-peer-urls, and ${secretAdvice}.`;

function membersOf(
  flags: FlagValues,
): { readonly name: string; readonly at: string; readonly url: string }[] {
  const flag = flags.text("members") === undefined ? "initial-cluster" : "members";
  const members = flags.list(flag).map((entry) => {
    const [, name, scheme = "http://", at] = /^([\w.-]+)=(https?:\/\/)?(.+:\d+)\/?$/.exec(entry) ?? [];
    if (name !== undefined && at !== undefined) return { name, at, url: scheme + at };
    throw new EtcdOptionError(
      `--${flag} must be a comma-separated list of NAME=HOST:PORT, and ${JSON.stringify(entry)} is not.`,
    );
  });
  if (members.length === 0 && flags.has("members"))
    throw new EtcdOptionError("--members is empty. To run a single server, leave it out.");
  // In etcd's --initial-cluster, a member may have several URLs.
  const repeats = (key: "name" | "at"): boolean =>
    new Set(members.map((one) => one[key])).size < members.length;
  if (flag === "members" && (repeats("name") || repeats("at")))
    throw new EtcdOptionError("--members repeats a name or an address. Each member needs its own.");
  return members;
}

/** The server has one port for members. For several addresses, it listens on all interfaces. */
function listenOf(flags: FlagValues): string | undefined {
  const urls = flags.urls("listen-peer-urls");
  if (new Set(urls.map(({ port }) => port)).size > 1)
    throw flags.invalid("listen-peer-urls", "URLs with the same port");
  const outer = urls.filter(({ host }) => !loopback.test(host));
  const url = outer[0] ?? urls[0];
  if (url === undefined) return undefined;
  // The transport listens on addresses, not on names.
  return outer.length > 1 ? `0.0.0.0:${url.port}` : url.host.replace(/^localhost:/, "127.0.0.1:");
}

export function peersOf(flags: FlagValues): PeerConfiguration {
  const given = membersOf(flags);
  const joins = flags.choice("initial-cluster-state", ["new", "existing"]) === "existing";
  const name = flags.text("id") ?? flags.text("name");
  const listed = given.filter((one) => one.name === (name ?? "default")).map(({ url }) => url);
  const advertised = flags.urls("initial-advertise-peer-urls").map(({ origin }) => origin);
  const listening = listenOf(flags);
  const fallback = listening === undefined || everyInterface.test(listening) ? [] : [`http://${listening}`];
  const peerUrls = [advertised, listed, fallback].find((urls) => urls.length > 0) ?? [];
  const [own] = peerUrls;
  if (joins && (own === undefined || peerUrls === fallback))
    throw new EtcdOptionError(
      "To join a cluster, set --initial-advertise-peer-urls to the URL that was given to `etcdctl member add`.",
    );
  const ownAt = own?.replace(/^\w+:\/\//, "");
  // The cluster knows a joining member by its address, not by its name. Of several URLs of a member, the first one is used.
  const others = given.filter((one, i) => given.findIndex((first) => first.name === one.name) === i);
  const members = new Map(others.filter(({ at }) => !joins || at !== ownAt).map((one) => [one.name, one.at]));
  const id = joins ? nodeIdOf(own!) : (name ?? "default");
  if (members.size > 0 && !joins && !members.has(id))
    throw new EtcdOptionError(
      `The members must include this server: they are ${[...members.keys()].join(", ")}; this one is ${id}.`,
    );
  const isAlone = !joins && members.size <= 1;
  if (!isAlone && everyInterface.test(ownAt ?? ""))
    throw new EtcdOptionError(
      `Other members cannot connect to ${ownAt}. Set --initial-advertise-peer-urls to this server's address.`,
    );
  const listen = listening ?? (joins ? ownAt : undefined);
  const urls = [...peerUrls, ...given.map(({ url }) => url), ...flags.list("listen-peer-urls")];
  const advice = securityAdvice(flags, urls, listen ?? members.get(id) ?? ownAt, isAlone);
  return {
    id,
    name,
    members,
    listen,
    peerUrls,
    joins,
    cluster: flags.text("initial-cluster-token"),
    insecure: flags.isOn("insecure") ?? false,
    secretFile: flags.text("secret-file"),
    closedAdvice: advice,
  };
}

/**
 * Checks that the links between members are as safe as the flags ask. A single server is safe if it admits no member at all:
 * for such a server, returns what to do before adding one.
 */
function securityAdvice(
  flags: FlagValues,
  urls: readonly string[],
  listen: string | undefined,
  isAlone: boolean,
): string | undefined {
  const certificates = flags.names.filter((name) => peerTls.has(name)).map((name) => `--${name}`);
  const isChosen = flags.text("secret-file") !== undefined || flags.isOn("insecure") === true;
  let advice: string;
  if (certificates.length > 0)
    advice = `Members do not use certificates among themselves. Remove ${certificates.join(", ")}, and ${secretAdvice}.`;
  else if (isChosen) return undefined;
  else if (urls.some((url) => url.startsWith("https:")))
    advice = `To encrypt the links between members, ${secretAdvice}.`;
  else if (listen === undefined && isAlone) return defaultAdvice;
  else if (listen === undefined || loopback.test(listen)) return undefined;
  else
    advice = `Other machines can reach ${listen}: ${secretAdvice}. On a trusted network, --insecure does without.`;
  if (isAlone && !isChosen) return advice;
  throw new EtcdOptionError(advice);
}
