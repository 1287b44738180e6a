import { code, KeeperException } from "./codes.ts";

/** An identity that a client has proved, such as `ip:127.0.0.1` or `digest:user:hash`. */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

export interface Acl extends Identity {
  readonly perms: number;
}

export const Perms = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

export const openToAll: readonly Acl[] = [{ perms: Perms.all, scheme: "world", id: "anyone" }];

export const readableToAll: readonly Acl[] = [{ perms: Perms.read, scheme: "world", id: "anyone" }];

/** The identity that every ACL allows. */
export const superUser: Identity = { scheme: "super", id: "" };

function isSuper(who: readonly Identity[]): boolean {
  return who.some(({ scheme }) => scheme === superUser.scheme);
}

/** Throws unless an entry grants one of the permissions to one of the identities. */
export function checkAcl(acl: readonly Acl[], permissions: number, who: readonly Identity[]): void {
  if (!allows(acl, permissions, who)) throw new KeeperException(code.noAuth);
}

export function allows(acl: readonly Acl[], permissions: number, who: readonly Identity[]): boolean {
  return (
    isSuper(who) ||
    acl.some((entry) => (entry.perms & permissions) !== 0 && who.some((one) => matches(entry, one)))
  );
}

function matches(entry: Acl, { scheme, id }: Identity): boolean {
  if (entry.scheme === "world") return entry.id === "anyone";
  if (entry.scheme !== scheme) return false;
  return scheme === "ip" ? isWithin(id, entry.id) : entry.id === id;
}

/** Whether an address matches `wanted`, which is an address or a network such as `10.0.0.0/8`. */
function isWithin(address: string, wanted: string): boolean {
  const [network = "", bits] = wanted.split("/");
  if (bits === undefined) return address === wanted;
  const [one, other] = [numberOf(address), numberOf(network)];
  if (one === undefined || other === undefined) return false;
  const shift = 32 - Number(bits);
  return Math.floor(one / 2 ** shift) === Math.floor(other / 2 ** shift);
}

function numberOf(address: string): number | undefined {
  const parts = address.split(".").map(Number);
  const isAddress =
    parts.length === 4 && parts.every((part) => Number.isInteger(part) && part >= 0 && part < 256);
  return isAddress ? parts.reduce((sum, part) => sum * 256 + part, 0) : undefined;
}

/** Checks an ACL from a client, and replaces `auth` with the client's authenticated identities. */
export function normalizedAcl(acl: readonly Acl[], who: readonly Identity[]): readonly Acl[] {
  const [first] = acl;
  // Nearly all nodes have this ACL, so they share one list to save memory.
  if (acl.length === 1 && first!.scheme === "world" && first!.id === "anyone" && first!.perms === Perms.all)
    return openToAll;
  const proved = who.filter(({ scheme }) => scheme !== "ip" && scheme !== superUser.scheme);
  const entries = acl.flatMap((entry): readonly Acl[] => {
    if (entry.scheme === "auth") return proved.map(({ scheme, id }) => ({ perms: entry.perms, scheme, id }));
    return isValid(entry) ? [entry] : [];
  });
  const isWhole = acl.every((entry) => (entry.scheme === "auth" ? proved.length > 0 : isValid(entry)));
  if (entries.length === 0 || !isWhole) throw new KeeperException(code.invalidAcl);
  return entries.filter(
    (entry, i) =>
      entries.findIndex(
        (other) => other.scheme === entry.scheme && other.id === entry.id && other.perms === entry.perms,
      ) === i,
  );
}

function isValid({ scheme, id }: Identity): boolean {
  switch (scheme) {
    case "world":
      return id === "anyone";
    case "digest":
      return id.split(":").length === 2;
    case "ip": {
      const [address = "", bits = "32"] = id.split("/");
      const isNetwork = /^\d+$/.test(bits) && Number(bits) <= 32;
      return isNetwork && (numberOf(address) !== undefined || address.includes(":"));
    }
    case "sasl":
    case "x509":
      return id !== "";
    default:
      return false;
  }
}
