// What the server and the pages agree on, apart from the schema.

export type Role = "owner" | "writer" | "reader";

export interface Member {
  readonly user: string;
  readonly role: Exclude<Role, "owner">;
}

/** A private list that an account may open. */
export interface ListEntry {
  readonly name: string;
  readonly title: string;
  readonly role: Role;
}

/** A session needs this key and its cookie. A page cannot delete the cookie, but it can delete the key, even offline. */
export interface Session {
  readonly user: string;
  readonly key: string;
}

/** A private list is named OWNER/UUID, so that a page can create one offline. */
export const newPrivateName = (owner: string): string => `${owner}/${crypto.randomUUID()}`;

/** Returns undefined for an open list, which all visitors may edit. */
export const ownerOf = (name: string): string | undefined =>
  /^([^/]+)\/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.exec(name)?.[1];

/** The server has rejected a request. The message is written for the user. */
export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
