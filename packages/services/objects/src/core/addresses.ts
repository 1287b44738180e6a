// A node's address is its id. A client's address begins with a character that no node's id has.

export const clientAddress = (id: string): string => `@${id}`;
export const isClient = (address: string): boolean => address.startsWith("@");

/** A client's session names the client. So a gateway can check it, and can pass a node's response on. */
export const sessionOf = (address: string, random: string): string =>
  isClient(address) ? `${address}/${random}` : random;

/** The address of the client that has this session; undefined for a node's session. */
export const clientOf = (session: string): string | undefined =>
  isClient(session) ? session.slice(0, session.lastIndexOf("/")) : undefined;
