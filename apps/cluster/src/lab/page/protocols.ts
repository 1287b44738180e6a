export interface Protocol {
  /** The package's name, without the scope. */
  readonly name: string;
  readonly title: string;
  readonly purpose: string;
  /** Its page in apps/playground, if it has one. */
  readonly playground?: string;
}

/** The protocols of the README's table. */
export const protocols: readonly Protocol[] = [
  { name: "raft", title: "Raft", purpose: "replicates a log", playground: "raft" },
  { name: "paxos", title: "Paxos", purpose: "agrees on a value", playground: "paxos" },
  { name: "commit", title: "2PC and 3PC", purpose: "commit atomically", playground: "commit" },
  { name: "gossip", title: "Gossip", purpose: "spreads updates", playground: "gossip" },
  { name: "clocks", title: "Vector clocks", purpose: "order events", playground: "clocks" },
  { name: "crdt", title: "CRDTs", purpose: "merge concurrent edits", playground: "crdts" },
  { name: "hashing", title: "Hashing", purpose: "assigns keys to nodes", playground: "hashing" },
  { name: "transport", title: "Transport", purpose: "sends over ZeroMQ" },
];

export interface PackageLink {
  readonly text: string;
  /** For screen readers, which list the links without their surroundings. */
  readonly label: string;
  readonly href: string;
}

/** The links to a package's page in the playground, and to its manual. */
export function linksOf(
  name: string,
  hasPlayground: boolean,
  page: string | undefined = protocols.find((one) => one.name === name)?.playground,
): readonly PackageLink[] {
  const link = (text: string, path: string): PackageLink => ({
    text,
    label: `${text} of @coterie/${name}`,
    href: `docs/${path}`,
  });
  return [
    ...(hasPlayground && page ? [link("Playground", `playground/${page}/`)] : []),
    link("Manual", `${name}/README.md`),
  ];
}
