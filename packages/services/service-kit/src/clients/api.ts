/** What a server offers to its clients. It exists only as a type. */
export interface Offer {
  readonly groups: GroupTypes;
  readonly methods: { readonly [name: string]: { readonly input: unknown; readonly result: unknown } };
}

/** `command` and `query` are the inputs of their schemas. */
export interface GroupTypes {
  readonly name: string;
  readonly command: unknown;
  readonly result: unknown;
  readonly query: unknown;
  readonly answer: unknown;
  readonly event: unknown;
}

/** The result of `serveClients`. Pass its type to `connect`. */
export interface ClientServer<Offered extends Offer = Offer> extends AsyncDisposable {
  /** The address for `connect`, such as `http://127.0.0.1:7300`. */
  readonly url: string;
  /** Waits for up to a second for open changes, and sends the clients to other nodes. */
  close(): Promise<void>;
  /** Always undefined. It carries the types. */
  readonly types?: Offered;
}
