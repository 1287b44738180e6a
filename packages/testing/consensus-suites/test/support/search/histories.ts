// A second history loses the writes of the first. That is excused only if no folder has them any more, or if the operator has
// adopted the folders. The checks order events by what each folder has found around it when it was made.
import { demand } from "@coterie/test-support/search/search";
import { isAhead, termOf } from "./names.ts";
import { lists } from "./quorums.ts";

/** The histories that have had a leader, and the folders that keep entries of a history with commits. Has no comma or space. */
export function surroundingsOf(id, views, { led, histories }) {
  const keepers = views.filter(
    (view) => view.id !== id && view.disk.log.length > 0 && histories.has(view.history),
  );
  const texts = keepers.map((view) => `${view.disk.mark}:${view.history}:${Number(view.awaitsAdoption)}`);
  return `${[...new Set(led.map(({ history }) => history))].join("+")}|${texts.join("+")}`;
}

export function parseSurroundings(text) {
  const [earlier, keepers] = text.split("|").map((list) => list.split("+").filter(Boolean));
  const keeperOf = ([mark, history, isAdopted]) => ({ mark, history, isAdopted: isAdopted === 1 });
  return {
    earlier: earlier.map(Number),
    keepers: keepers.map((one) => keeperOf(one.split(":").map(Number))),
  };
}

export function checkHistories(views, past, reach) {
  const { folders, beginnings, histories } = past;
  const listedBy = ({ voters }) => folders.filter(({ disk }) => voters.some((voter) => lists(voter, disk)));
  const committing = beginnings.filter(({ history }) => histories.has(history));
  const binding = new Set([
    ...histories.keys(),
    ...beginnings.filter(isAdoption).map(({ history }) => history),
  ]);
  for (const { stop, kind, history } of views) {
    const isStray = kind !== "first" && past.led.some((one) => one.history !== history);
    demand(stop === undefined || binding.size > 1 || isStray, `a member stops: ${stop}`);
  }

  for (const beginning of beginnings) {
    if (beginning.isVouchedFor) continue;
    for (const folder of listedBy(beginning)) checkKeepers(beginning, folder, views);
    if (isAdoption(beginning)) checkAdoption(beginning, listedBy(beginning), past);
  }
  const succeeds = (one, other) =>
    one.isVouchedFor || listedBy(one).some(({ around }) => around?.earlier.includes(other.history) ?? false);
  for (const one of committing)
    for (const other of committing)
      if (one.history < other.history && idsOf(one) === idsOf(other))
        demand(
          succeeds(one, other) || succeeds(other, one),
          "the same voters commit two histories side by side",
        );

  const founded = new Set(beginnings.filter((one) => !isAdoption(one)).map(({ history }) => history));
  reach("adopted history commits", committing.some(isAdoption));
  reach("lost group begins again", [...founded].filter((history) => histories.has(history)).length > 1);
  reach("rival charters have leaders", founded.size > 1 && histories.size === 0);
  reach(
    "folder of another history stops",
    views.some(({ stop }) => stop !== undefined),
  );
}

const isAdoption = ({ entry }) => entry !== undefined;
const idsOf = ({ voters }) => voters.map(({ id }) => id).join();

/** All voters and peers are asked after the charter's folders were made. So a folder that had entries then must be gone. */
function checkKeepers(beginning, { around }, views) {
  for (const { mark, history, isAdopted } of around?.keepers ?? []) {
    const keeper = views.find(({ disk }) => disk.mark === mark);
    if (keeper === undefined || history === beginning.history) continue;
    // The operator's adoption asks no peers.
    const isAsked = !beginning.isAdopted || beginning.voters.some(({ id }) => id === keeper.id);
    demand(!isAsked || (isAdopted && beginning.isAdopted), "a history begins while a folder has another one");
  }
}

function checkAdoption({ parent, entry, inherited, voters }, listed, { led }) {
  for (const { id, isWitness, kind, adoptedEnd } of listed) {
    demand(
      kind !== "copy" || adoptedEnd.index === 0 || voters.length === 1,
      "a copy takes part in an adoption",
    );
    const isIgnored = isWitness || voters.some((voter) => voter.id === id && voter.witness);
    demand(
      kind !== "adopted" || isIgnored || !isAhead(adoptedEnd, inherited),
      "an adoption drops a later log",
    );
  }
  // A term far ahead is one that a folder without entries has taken from another history.
  const terms = led.filter(({ history, term }) => history === parent && term < inherited.term + 2 ** 13);
  demand(
    terms.every(({ term }) => term < termOf(entry)),
    "an adoption repeats a term of the lost history",
  );
}
