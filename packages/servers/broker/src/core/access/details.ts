/** What is known about a client. Since version 3 of the rules. */
export interface ClientDetails {
  readonly protocol: string;
  /** In milliseconds since 1970. */
  readonly connectedAt: number;
  /** What the client has said about itself. */
  readonly properties: Readonly<Record<string, unknown>>;
  /** The value of `{client_id}` in topic permissions. */
  readonly clientId?: string;
}

interface ConnectionAddress {
  readonly node: { readonly id: string; readonly life: number };
  readonly number: number;
}

/** Identifies a connection among those of all nodes. */
export function connectionId({ node, number }: ConnectionAddress): string {
  return `${node.id}:${node.life}:${number}`;
}
