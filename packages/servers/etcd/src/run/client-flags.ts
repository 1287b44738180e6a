import { getCiphers } from "node:tls";
import { EtcdOptionError } from "../errors.ts";
import type { TlsOptions } from "../options.ts";
import type { FlagValues } from "./flag-values.ts";

/** As `TlsOptions`, with the names of files. */
export interface TlsFiles extends Pick<TlsOptions, "ciphers" | "minVersion" | "maxVersion"> {
  readonly cert: string;
  readonly key: string;
  readonly clientCa: string | undefined;
}

export interface Port {
  readonly address: string;
  readonly port: number;
  readonly isSecure: boolean;
  readonly isForMetrics: boolean;
}

export function tlsOf(flags: FlagValues): TlsFiles | undefined {
  const [cert, key, clientCa] = ["cert-file", "key-file", "trusted-ca-file"].map((name) => flags.text(name));
  if (cert === undefined && key === undefined) {
    if (clientCa !== undefined || flags.isOn("client-cert-auth"))
      throw new EtcdOptionError("--trusted-ca-file and --client-cert-auth need --cert-file and --key-file.");
    return undefined;
  }
  if (cert === undefined || key === undefined)
    throw new EtcdOptionError("--cert-file and --key-file must be given together.");
  if (flags.isOn("client-cert-auth") && clientCa === undefined)
    throw new EtcdOptionError(
      "--client-cert-auth needs --trusted-ca-file, the CA of the client certificates.",
    );
  const [minVersion, maxVersion] = ["tls-min-version", "tls-max-version"].map((name) => {
    const version = flags.choice(name, ["TLS1.2", "TLS1.3"]);
    return version && (version === "TLS1.2" ? ("TLSv1.2" as const) : ("TLSv1.3" as const));
  });
  if (minVersion && maxVersion && minVersion > maxVersion)
    throw new EtcdOptionError("--tls-min-version must not be above --tls-max-version.");
  const ciphers = flags.list("cipher-suites").map(cipherOf).join(":");
  return {
    cert,
    key,
    clientCa,
    ...(ciphers && { ciphers }),
    ...(minVersion && { minVersion }),
    ...(maxVersion && { maxVersion }),
  };
}

/** OpenSSL's name for a cipher suite. */
function cipherOf(suite: string): string {
  const name = !suite.includes("_WITH_")
    ? suite
    : suite
        .replace(/^TLS_(RSA_)?|WITH_|CBC_|(?<=POLY1305)_SHA256/g, "")
        .replace("AES_", "AES")
        .replaceAll("_", "-");
  if (getCiphers().includes(name.toLowerCase())) return name;
  throw new EtcdOptionError(`Node.js does not have ${suite}. Remove it from --cipher-suites.`);
}

/** All ports of the server. The first one is for clients. */
export function portsOf(flags: FlagValues, hasTls: boolean): [Port, ...Port[]] {
  const of = (name: string, port: number): Port[] =>
    flags.urls(name).map((url, i) => {
      const isSecure = url.protocol === "https:";
      if (isSecure && !hasTls)
        throw new EtcdOptionError(`${url.origin} in --${name} needs --cert-file and --key-file.`);
      // `URL` drops the ports 80 and 443.
      const [, written = port] = /:(\d+)\/?$/.exec(flags.list(name)[i]!) ?? [];
      const address = url.hostname.replace(/^\[(.*)\]$/, "$1");
      return { address, port: Number(written), isSecure, isForMetrics: name === "listen-metrics-urls" };
    });
  const [first = { address: "127.0.0.1", port: 2_379, isSecure: hasTls, isForMetrics: false }, ...more] = of(
    "listen-client-urls",
    2_379,
  );
  const own = {
    address: flags.text("address") ?? first.address,
    port: flags.integer("port", 0, 65_535) ?? first.port,
  };
  const forClients = [{ ...first, ...own }, ...more, ...of("listen-client-http-urls", 2_379)];
  // A certificate is never left unused: without any https URL, it applies to all ports for clients.
  const isAllSecure = hasTls && !forClients.some(({ isSecure }) => isSecure);
  const all = [
    ...forClients.map((one) => ({ ...one, isSecure: one.isSecure || isAllSecure })),
    ...of("listen-metrics-urls", 2_381),
  ];
  // `localhost` and `127.0.0.1` are often both listed, and a port on all interfaces includes both.
  const covers = (a: Port, b: Port): boolean =>
    a.port === b.port &&
    a.port !== 0 &&
    a.isSecure === b.isSecure &&
    a.isForMetrics === b.isForMetrics &&
    (a.address === "::" ||
      (a.address === "0.0.0.0" && !b.address.includes(":")) ||
      numeric(a) === numeric(b));
  return all.filter(
    (one, i) => !all.some((other, j) => covers(other, one) && (j < i || !covers(one, other))),
  ) as [Port, ...Port[]];
}

const numeric = ({ address }: Port): string => (address === "localhost" ? "127.0.0.1" : address);
