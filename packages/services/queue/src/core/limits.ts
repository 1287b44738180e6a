/** Limits of a group. They are not options, because all members must have the same limits. */
export const limits = {
  /** The size of all messages in all queues, including `messageBytes` per message, until a `limit` command sets another. */
  bytesMax: 1_073_741_824,
  /** The overhead of a message in addition to its body. */
  messageBytes: 300,
  /** The default of a queue's `bytesMax`. */
  queueBytesMax: 268_435_456,
  /** The least room for replies in a full group. */
  reserveBytesMin: 16_777_216,
  queuesMax: 10_000,
  nameLengthMax: 255,
  sessionsMax: 10_000,
  /** Consumers of one session. */
  consumersMax: 1_000,
  /** Messages that one consumer may hold. */
  prefetchMax: 10_000,
  /** In versions 5 to 7: beyond this many messages in a session, or suspects in a queue, a message becomes a suspect only at its second loss. */
  suspectsMax: 10,
  /** Subject patterns of one queue. */
  subjectsMax: 1_000,
  /** Messages of one `putAll`. */
  putMax: 10_000,
  /** Ids of earlier puts that a queue remembers, unless a large quota has room for more. */
  idsMax: 1_000_000,
  /** How many messages one log entry may delete or move, and how many delays and expiries it may handle. */
  stepMax: 1_000,
  /** Queues of other clusters from which messages are received. */
  originsMax: 100_000,
  /** How many clusters may forward a message. Beyond this number, the route is considered a loop. */
  hopsMax: 16,
  /** Messages of one `peek`, and entries of one page. */
  peekMax: 1_000,
  /** A page ends early once its bodies have this size. */
  pageBytes: 4_194_304,
  /** How many messages with other keys one query may pass over. */
  skippedMax: 1_000,
  /** How long a message waits for one of its key with an earlier `dueOrder`. A longer gap comes from a wrong clock. */
  dueOrderMsMax: 30_000,
  /** Characters of the reason for a rejection. */
  reasonLengthMax: 1_000,
  /** Characters of the record of an error, with its stack and causes. */
  errorLengthMax: 4_000,
  /** The size of one child's result. */
  resultBytesMax: 262_144,
  /** The size of a result, or of a report of progress, that a caller awaits. */
  awaitedBytesMax: 1_048_576,
  /** The size of the results and reasons that one parent keeps. */
  outcomesBytesMax: 16_777_216,
} as const;
