import * as grpc from "@grpc/grpc-js";

interface Writer {
  // biome-ignore lint/suspicious/noExplicitAny: each message has its own type.
  encode(message: any): { finish(): Uint8Array };
  decode(bytes: Uint8Array): object;
}

export interface Answered {
  readonly response?: unknown;
  /** Status code and text of an error. */
  readonly error?: string;
}

const packages: Readonly<Record<string, string>> = { Lock: "v3lockpb", Election: "v3electionpb" };
const pathOf = (path: string): string => `/${packages[path.split("/")[0]!] ?? "etcdserverpb"}.${path}`;

/** Calls etcd's API by path. */
export class Client implements Disposable {
  readonly #client: grpc.Client;
  readonly #calls: Set<grpc.ClientUnaryCall> = new Set();

  constructor(address: string) {
    this.#client = new grpc.Client(address, grpc.credentials.createInsecure());
  }

  call(
    path: string,
    requests: Writer,
    responses: { decode(bytes: Uint8Array): unknown },
    request: object,
  ): Promise<Answered> {
    return new Promise((resolve) => {
      const call = this.#client.makeUnaryRequest(
        pathOf(path),
        // Missing fields get their default values.
        (message: object) => {
          const usual = requests.decode(new Uint8Array(0));
          return Buffer.from(requests.encode({ ...usual, ...message }).finish());
        },
        (bytes) => responses.decode(bytes),
        request,
        (error, response) => {
          this.#calls.delete(call);
          resolve(error ? { error: `${error.code} ${error.details}` } : { response });
        },
      );
      this.#calls.add(call);
    });
  }

  /** Opens a bidirectional stream. */
  openStream<In, Out>(path: string, requests: Writer, responses: { decode(bytes: Uint8Array): Out }) {
    return this.#client.makeBidiStreamRequest<In, Out>(
      pathOf(path),
      (message) => Buffer.from(requests.encode(message).finish()),
      (bytes) => responses.decode(bytes),
    );
  }

  /** Cancels pending calls. */
  [Symbol.dispose](): void {
    for (const call of this.#calls) call.cancel();
    this.#client.close();
  }
}
