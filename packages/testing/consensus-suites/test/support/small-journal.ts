/** A member fills and reads whole segments at each start. With the default of 16 MiB, that takes longer than most tests. */
export const smallJournal = { journalSegmentBytes: 131_072, commandBytesMax: 16_384 };
