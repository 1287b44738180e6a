import type { SecureContextOptions, Server } from "node:tls";
import type { Host } from "@coterie/node-kit";
import {
  type CertificateMetrics,
  type CertificateSource,
  CertificateWatch,
  checkCertificates,
  pemFiles,
} from "@coterie/node-kit/certificates";
import type { Cancel } from "@coterie/ports";

/** The certificate and key of a port for clients, and the clients' CA, each in PEM. */
export interface ListenerTls<Text = string | Buffer> {
  readonly cert: Text;
  readonly key: Text;
  readonly clientCa?: Text;
  /** Where the server looks for renewals. `readTlsFiles` sets it. */
  readonly source?: CertificateSource;
}

/** Reads a certificate, its key and the clients' CA. Throws `OptionError` and the system's errors. */
export async function readTlsFiles(
  files: { readonly cert: string; readonly key: string; readonly clientCa?: string | undefined },
  flags: { readonly cert: string; readonly key: string },
): Promise<ListenerTls<Buffer>> {
  const names = { cert: `${flags.cert} ${files.cert}`, key: `${flags.key} ${files.key}`, ca: files.clientCa };
  const source = pemFiles({ ...files, ca: files.clientCa }, names);
  const { cert, key, ca } = await source.read().catch(({ cause }: Error) => Promise.reject(cause));
  checkCertificates({ cert, key, ca }, names);
  return { cert, key, ...(ca && { clientCa: ca }), source };
}

type Listeners = Map<Server, SecureContextOptions>;
type WatchingHost = Pick<Host, "clock" | "warn"> & Partial<Pick<Host, "measure">>;

/** Renews the certificates of a server's ports, and reports when they expire. */
export class ListenerCertificates implements Disposable {
  readonly #host: WatchingHost;
  /** Ports that share a certificate share its warnings. */
  readonly #watched: Map<ListenerTls, readonly [CertificateWatch, Listeners]> = new Map();
  #removeMetrics: Cancel | undefined;

  constructor(host: WatchingHost) {
    this.#host = host;
  }

  /** Creates a listener with `options` and the current certificates of `tls`. Throws `OptionError`. */
  secure<Options extends SecureContextOptions, Listener extends Server>(
    tls: ListenerTls,
    options: Options,
    create: (options: Options) => Listener,
  ): Listener {
    const [watch, listeners] = this.#watched.get(tls) ?? this.#watch(tls);
    const listener = create({ ...options, ...watch.pems });
    listeners.set(listener, options);
    listener.once("close", () => listeners.delete(listener));
    return listener;
  }

  #watch(tls: ListenerTls): readonly [CertificateWatch, Listeners] {
    const { source } = tls;
    const first = { cert: tls.cert, key: tls.key, ca: tls.clientCa || undefined };
    const { cert = "tls.cert", key = "tls.key", ca = "tls.clientCa" } = source?.names ?? {};
    const listeners: Listeners = new Map();
    const read: CertificateSource["read"] = async () => {
      const pems = (await source?.read()) ?? first;
      // Without a CA, Node.js would admit the clients of every public authority.
      return { ...pems, ca: pems.ca ?? first.ca };
    };
    const watch = new CertificateWatch(first, {
      source: { names: { cert, key, ca }, read },
      clock: this.#host.clock,
      isForPeers: false,
      warn: (text) => this.#host.warn(text),
      renew(pems) {
        // Node.js resets each option that is left out, such as the lowest version of TLS.
        for (const [listener, options] of listeners) listener.setSecureContext({ ...options, ...pems });
      },
    });
    this.#watched.set(tls, [watch, listeners]);
    this.#removeMetrics ??= this.#host.measure?.("listener", () => this.metrics());
    return [watch, listeners];
  }

  /** Empty if no port has a certificate. */
  metrics(): Partial<CertificateMetrics> {
    const all = Array.from(this.#watched.values(), ([watch]) => watch.metrics());
    if (all.length === 0) return {};
    return {
      certificateExpiryTimestampSeconds: Math.min(...all.map((one) => one.certificateExpiryTimestampSeconds)),
      certificateExpiring: Math.max(...all.map((one) => one.certificateExpiring)),
    };
  }

  [Symbol.dispose](): void {
    for (const [watch] of this.#watched.values()) watch[Symbol.dispose]();
    this.#removeMetrics?.();
  }
}
