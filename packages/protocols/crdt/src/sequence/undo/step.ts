import type { Joinable, Revert } from "../events/changes.ts";

export interface Piece<Content> {
  readonly replica: number;
  readonly seq: number;
  readonly size: number;
  /** The removed content; undefined for an insertion. */
  readonly removed: Content | undefined;
  /** The values that were inserted into a list. An element whose value was replaced since stays at an undo. */
  readonly values?: unknown[] | undefined;
}

export interface Inverse extends Revert {
  /** The item of a movable list whose value was replaced, and its new value. */
  readonly replaced?: { readonly replica: number; readonly seq: number; readonly value: unknown };
}

export type Step<Content> = (Piece<Content> | Inverse)[];

export function isInsertion<Content>(piece: Piece<Content> | Inverse): piece is Piece<Content> {
  return typeof piece === "object" && piece.removed === undefined;
}

export function joined<Content>(first: Step<Content>, second: Step<Content>): Step<Content> {
  for (const piece of second) addPiece(first, piece);
  return first;
}

/** Appends a piece to a step, joining consecutive insertions. */
export function addPiece<Content>(step: Step<Content>, piece: Piece<Content> | Inverse): void {
  const last = step[step.length - 1];
  const joinsLast =
    typeof last === "object" &&
    typeof piece === "object" &&
    last.removed === undefined &&
    piece.removed === undefined &&
    last.seq + last.size === piece.seq;
  if (joinsLast && piece.values) for (const value of piece.values) last.values!.push(value);
  if (joinsLast) step[step.length - 1] = { ...last, size: last.size + piece.size };
  else step.push(piece);
}

interface StepElement {
  readonly id: string;
  readonly seq: number;
  value: unknown;
  /** Whether an added element stays, because its value was replaced after the step. */
  isReplaced?: boolean;
  /** Whether an added element cannot be taken back, because it stays or was removed. */
  isStuck?: boolean;
}

export interface StepElements {
  readonly added: StepElement[];
  readonly removed: StepElement[];
}

const idOf = (replica: number, seq: number): string => `${replica} ${seq}`;

/** The net effect of a step on a list. */
export function elementsOf(step: Step<unknown>): StepElements {
  const added = new Map<string, StepElement>();
  const removed: StepElement[] = [];
  for (const piece of step) {
    if (typeof piece === "function") {
      const element = piece.replaced && added.get(idOf(piece.replaced.replica, piece.replaced.seq));
      if (element) element.value = piece.replaced!.value;
      continue;
    }
    for (const [at, value] of ((piece.removed ?? piece.values) as unknown[]).entries()) {
      const element = { id: idOf(piece.replica, piece.seq + at), seq: piece.seq + at, value };
      if (piece.removed === undefined) added.set(element.id, element);
      else if (!added.delete(element.id)) removed.push(element);
    }
  }
  return { added: [...added.values()], removed };
}

/** A step without the insertions and removals of some elements. */
export function without<Content extends Joinable>(
  step: Step<Content>,
  ids: ReadonlySet<string>,
): Step<Content> {
  if (ids.size === 0) return step;
  return step.flatMap((piece): Step<Content> => {
    if (typeof piece === "function") return [piece];
    const { replica, seq, size } = piece;
    const rest: Step<Content> = [];
    for (let from = 0, to = 0; from < size; from = ++to) {
      while (to < size && !ids.has(idOf(replica, seq + to))) to++;
      const [removed, values] = [piece.removed?.slice(from, to) as Content, piece.values?.slice(from, to)];
      if (to > from) rest.push({ replica, seq: seq + from, size: to - from, removed, values });
    }
    return rest;
  });
}
