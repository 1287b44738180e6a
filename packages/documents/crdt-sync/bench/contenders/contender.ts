/** A page with one text, on its own WebSocket. */
export interface Page {
  readonly length: number;
  insert(index: number, text: string): void;
  onChange(listener: () => void): void;
  /** Connects with a presence state, and resolves once the page has the server's state. */
  connect(port: number, document: string): Promise<void>;
}

export interface Server {
  readonly port: number;
  /** The sum of the lengths of the open documents. */
  characters(documents: number): Promise<number>;
  /** The number of open documents. */
  open?(): number;
  /** Resolves once writes that are queued without a bound have ended. */
  flush?(): Promise<unknown>;
}

/** Loads an installed peer. */
// biome-ignore lint/suspicious/noExplicitAny: the types of the peers are not installed here.
export type Load = (name: string) => Promise<any>;

/** A server with its own client. Each process imports only the half that it runs. */
export interface Contender {
  serve(load: Load, directory: string, documents: number, isBoard?: boolean): Promise<Server>;
  client(load: Load): Promise<() => Page>;
}

export const presence = { name: "Ann", color: "#1d6fa5" };

export const nameOf = (index: number): string => `document-${index}`;

export async function contenderOf(name: string): Promise<Contender> {
  return (await import(`./${name}.ts`)).contender;
}
