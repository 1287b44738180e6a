import type { Joinable } from "../events/changes.ts";
import { findMoves } from "./moves.ts";
import {
  elementsOf,
  type Inverse,
  type joined,
  type Piece,
  type Step,
  type StepElements,
  without,
} from "./step.ts";
import { UndoHistory } from "./undo.ts";

/** The undo history of a list, which leaves a move as it is if it cannot be taken back. */
export class ListUndoHistory<Content extends Joinable> extends UndoHistory<Content> {
  protected override addStep(step: Step<Content>, join: typeof joined<Content> | undefined): void {
    super.addStep(
      step.map((piece) => this.#withValues(piece)),
      join,
    );
  }

  protected override revert(step: Step<Content>): void {
    super.revert(this.held === true ? step : without(step, this.held ?? this.#stuckMoves(step)));
  }

  protected override isReplaced(index: number, value: unknown): boolean {
    return !this.removesInserted && this.target.holds?.(index, value) === false;
  }

  /** Keeps the values that were inserted into a list, because their removal by another replica erases them. */
  #withValues(piece: Piece<Content> | Inverse): Piece<Content> | Inverse {
    if (typeof piece === "function" || piece.removed !== undefined || piece.values) return piece;
    const valueAt = (_: unknown, at: number): unknown =>
      this.target.get!(this.target.indexOfElement(piece.replica, piece.seq + at) ?? -1);
    return { ...piece, values: Array.from({ length: piece.size }, valueAt) };
  }

  /** The elements of a list that a step has added and removed. */
  elementsOf(step: Step<Content>): StepElements {
    const target = this.target;
    const elements = elementsOf(step);
    for (const one of elements.added) {
      const index = target.indexOfElement(...this.replacementOf(this.self, one.seq));
      one.isReplaced = index !== undefined && this.isReplaced(index, one.value);
      one.isStuck = index === undefined || one.isReplaced;
    }
    return elements;
  }

  /** The ids of both ends of each move that cannot be taken back. */
  #stuckMoves(step: Step<Content>): Set<string> {
    const { added, removed } = this.elementsOf(step);
    const moves = added.some((one) => one.isStuck) ? [...findMoves(added, removed)] : [];
    return new Set(moves.flatMap(([copy, original]) => (copy.isStuck ? [copy.id, original.id] : [])));
  }
}
