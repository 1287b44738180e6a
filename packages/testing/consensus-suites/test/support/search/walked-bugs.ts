const core = "../../../../../foundation/replication/src/core/";
const engine = "../../../../../foundation/log-engine/src/core/";

/** For each file, the rows `[name, find, replace]`. */
const rows = {
  // Rule 1: a voter is a folder.
  [`${core}folders/counting.ts`]: [
    ["unlisted-vote-counts", "isFor && members.counts(id, folderOf(s, id), isOutgoing)", "isFor"],
    [
      "unlisted-answer-counts",
      "members.counts(voter, folderOf(s, voter), isOutgoing) ? reached(voter) : 0",
      "reached(voter)",
    ],
  ],
  [`${core}leader-core.ts`]: [
    ["answer-reaches-another-folder", "(toMark !== undefined && toMark !== s.folder.mark)", "false"],
  ],
  [`${core}leadership.ts`]: [
    [
      "unlisted-folder-campaigns",
      "(members.counts(s.id, s.folder, false) || members.counts(s.id, s.folder, true))",
      "members.isVoter(s.id)",
    ],
  ],
  [`${core}reads/reads.ts`]: [
    ["unlisted-folder-confirms-a-read", "if (members.lists(from, folderOf(s, from))) ", ""],
  ],
  [`${engine}members.ts`]: [["any-folder-is-original", " && folder?.isOriginal !== false", ""]],

  // Rule 2: another folder has another mark, which a joint change lists.
  [`${core}folders/own-folder.ts`]: [
    ["ready-before-the-commit", " || members.index > commit) return;", ") return;"],
  ],
  [`${core}folders/folder-state.ts`]: [
    [
      "copy-keeps-its-mark",
      "if (found.restoredAt === restoredAt) return found;",
      "if (!isAdopted || found.restoredAt === restoredAt) return { ...found, restoredAt };",
    ],
    [
      "copy-stays-original",
      "return { ...fresh, isCopy: hasEntries",
      "return { ...fresh, isOriginal: found.isOriginal, isCopy: hasEntries",
    ],
    ["copy-is-adopted", "isAdopted: hasEntries && isAdopted", "isAdopted: hasEntries"],
  ],
  [`${core}member-state.ts`]: [
    [
      "mark-is-not-stored",
      "if (hasNewMark || stored?.isRecovered || promisesMore)",
      "if (stored === undefined)",
    ],
  ],
  [`${core}folders/renewal.ts`]: [
    ["vote-outlasts-its-folder", "  s.votes.delete(from);\n", ""],
    ["progress-outlasts-its-folder", "if (known !== undefined && s.progress.has(from))", "if (false)"],
    ["renewal-in-one-entry", "    outgoing,\n    outgoingCommitQuorum,\n", ""],
    ["renewal-without-the-old-quorum", "    outgoingCommitQuorum,\n", ""],
    ["renewal-before-the-catch-up", "match >= Math.max(s.members.index, since.commit) && ", ""],
    ["renewal-before-the-first-commit", " || commit < s.termStart", ""],
  ],
  [`${core}../legacy/birth.ts`]: [["unconfirmed-folder-is-original", "(birth?.grown ?? term > 0)", "true"]],

  // Rules 3 and 4: a history begins unanimously, in two rounds, or by a founders' record.
  [`${core}folders/founding.ts`]: [
    ["founding-ignores-entries", "reports.get(id)?.standing !== Standing.EMPTY", "!reports.has(id)"],
    ["founding-without-promises", "unpromised(s, charter).length > 0 || ", ""],
    [
      "founding-by-most-promises",
      "unpromised(s, charter).length > 0",
      "2 * unpromised(s, charter).length >= s.members.voters.length",
    ],
    [
      "founding-without-the-first-question",
      "draft === undefined || !havePeersAgreed(s)",
      "draft === undefined",
    ],
    ["copy-asks-no-peers", "if (folder.isAdopted || options", "if (folder.isCopy || options"],
    ["record-is-a-promise", "isPromised: false,", "isPromised: true,"],
  ],
  [`${core}folders/roll-call.ts`]: [
    ["founding-without-the-second-question", '  s.rollCalls.peers = "unasked";\n', ""],
    ["question-is-a-report", "if (listens && toMark !== undefined)", "if (listens)"],
    ["second-promise", "promisedCharter(s) !== undefined || ", ""],
    [
      "copy-is-empty",
      "if (s.log.lastIndex === 0) return Standing.EMPTY;",
      "if (s.log.lastIndex === 0 || (s.folder.isCopy && !s.folder.isAdopted)) return Standing.EMPTY;",
    ],
    ["record-keeps-a-promise-open", "isOpen && own!.groupId === charter.groupId", "isOpen"],
  ],
  [`${core}folders/adoption.ts`]: [
    ["adoption-of-any-log", "lead > 0 || (lead === 0 && id < s.id)", "id < s.id"],
    [
      "adoption-of-the-longest-log",
      "report.lastTerm - term || report.lastIndex - index",
      "report.lastIndex - index",
    ],
    ["adoption-of-copies", "report.standing !== Standing.ADOPTED", "report.standing === Standing.IN_USE"],
    ["adoption-skips-no-terms", "random.between(2 ** 14, 2 ** 15)", "1"],
  ],
  [`${core}folders/charter.ts`]: [
    ["history-id-without-marks", "const marks = s.members.voters.map(markOf);", "const marks = 0;"],
    ["rival-charter-keeps-its-entries", "  s.log.reset(logStart);\n  s.persistence.reset(logStart);\n", ""],
  ],

  // Snapshots, changes of members and leases.
  [`${engine}recovery.ts`]: [
    [
      "longer-rival-log-outlasts-a-snapshot",
      "log.term(snapshot.index) !== snapshot.term;",
      "log.lastIndex < snapshot.index;",
    ],
  ],
  [`${core}snapshots/snapshot-transfer.ts`]: [
    ["accepts-any-snapshot", "hasState === s.options.isWitness || ", ""],
    ["accepts-a-snapshot-of-another-history", " || hasOtherGroupId(s, groupId)", ""],
    [
      "snapshot-keeps-the-role",
      'if (s.role !== "follower" || term > s.term) becomeFollower(',
      "if (false) becomeFollower(",
    ],
  ],
  [`${core}membership/membership-changes.ts`]: [
    [
      "learners-promoted-in-one-entry",
      "differenceOf(before.voters, voters);",
      "differenceOf(before.voters, voters.filter(({ id }) => !before.learners.includes(id)));",
    ],
    ["joint-without-the-old-quorum", "    ...(outgoingCommitQuorum ? { outgoingCommitQuorum } : {}),\n", ""],
    [
      "change-lists-the-heard-marks",
      "s.members.isVoter(id) ? s.members.markOf(id) : (folderOf(s, id)?.mark ?? 0)",
      "folderOf(s, id)?.mark ?? s.members.markOf(id) ?? 0",
    ],
  ],
  [`${core}election/leadership-transfer.ts`]: [
    ["lease-outlasts-a-transfer", "  s.reads.lease.revoke();\n", ""],
  ],
};

/** Bugs in the code that the protocols share, which need several rare events at once. */
export const walkedBugs = Object.entries(rows).flatMap(([file, bugs]) =>
  bugs.map(([name, find, replace]) => ({ name, file: new URL(file, import.meta.url), find, replace })),
);
