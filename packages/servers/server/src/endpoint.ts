import { isIP } from "node:net";
import { SettingsError } from "./errors.ts";

/** Where to listen, on an interface of this machine. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads `HOST:PORT`, `[IPV6]:PORT` or `PORT`; a port alone is on loopback. Throws `SettingsError`. */
export function parseEndpoint(flag: string, text: string): Endpoint {
  const [, bracketed, plain, digits] = /^(?:(?:\[([^\]]+)\]|([^:[\]]+)):)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  const host = bracketed ?? plain ?? "127.0.0.1";
  const known = bracketed === undefined || isIP(bracketed) === 6;
  if (digits !== undefined && port <= 65_535 && known) return { host, port };
  throw new SettingsError(`--${flag} ${JSON.stringify(text)}: write HOST:PORT, for instance 127.0.0.1:7101`);
}
