import { type ClientHttp2Session, connect, type SecureClientSessionOptions } from "node:http2";
import type { Codec } from "../calls.ts";
import { EtcdError } from "../errors.ts";

const messageHeadBytes = 5;

/** A client for etcd and compatible servers. */
export class Client implements Disposable {
  readonly #session: ClientHttp2Session;
  readonly #url: string;
  #token: string | undefined;

  /** `ca`: the CA of the server's certificate, in PEM. `own`: the client's certificate. */
  constructor(url: string, ca?: Buffer, own: Pick<SecureClientSessionOptions, "cert" | "key"> = {}) {
    this.#url = url;
    this.#session = connect(url, { ca, ...own });
    // Avoids an unhandled error event. Each call reports the error.
    this.#session.on("error", () => {});
  }

  /** Sends the token with all later calls. */
  useToken(token: string): void {
    this.#token = token;
  }

  /** Missing fields have their default values. Throws `EtcdError`, and errors of the system. */
  async call<In, Out>(
    path: string,
    requests: Codec<In>,
    responses: Pick<Codec<Out>, "decode">,
    request: Partial<In> = {},
  ): Promise<Out> {
    const message = requests.encode({ ...requests.decode(new Uint8Array(0)), ...request }).finish();
    const head = Buffer.alloc(messageHeadBytes);
    head.writeUInt32BE(message.length, 1);
    const stream = this.#session.request({
      ":method": "POST",
      ":path": `/etcdserverpb.${path}`,
      "content-type": "application/grpc",
      te: "trailers",
      ...(this.#token && { token: this.#token }),
    });
    let status: string | undefined;
    let text = "";
    for (const name of ["response", "trailers"] as const)
      stream.on(name, (headers) => {
        status ??= headers["grpc-status"] as string | undefined;
        text ||= decodeURIComponent((headers["grpc-message"] as string | undefined) ?? "");
      });
    stream.end(Buffer.concat([head, message]));
    const parts: Buffer[] = [];
    try {
      for await (const part of stream) parts.push(part as Buffer);
    } catch (cause) {
      throw new Error(`${this.#url} does not respond: ${(cause as Error).message}`, { cause });
    }
    if (status !== "0") throw new EtcdError(Number(status ?? 2), text.replace("etcdserver: ", ""));
    return responses.decode(Buffer.concat(parts).subarray(messageHeadBytes));
  }

  [Symbol.dispose](): void {
    this.#session.close();
  }
}
