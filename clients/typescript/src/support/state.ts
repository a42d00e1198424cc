import { AssentError } from "../api/errors.js";

/** The current state of an object. It can change only along the declared transitions. */
export class State<Name extends string> {
    /** @param transitions the possible successors of each state */
    constructor(
        private readonly transitions: Record<Name, readonly Name[]>,
        private current: Name,
    ) {}

    is(...names: Name[]): boolean {
        return names.includes(this.current);
    }

    moveTo(next: Name): void {
        if (!this.transitions[this.current].includes(next))
            throw new AssentError(
                `The state "${next}" cannot follow "${this.current}". Report this bug in @assent/client.`,
            );
        this.current = next;
    }
}
