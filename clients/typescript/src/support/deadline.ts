/** A point in time on the monotonic clock. */
export class Deadline {
    private at: number;
    private readonly waiting = new Set<() => void>();

    constructor(millis: number) {
        this.at = performance.now() + millis;
    }

    /** The remaining whole milliseconds, or 0. */
    get left(): number {
        return Math.max(0, Math.ceil(this.at - performance.now()));
    }

    atMost(millis: number): Deadline {
        return new Deadline(Math.min(millis, this.left));
    }

    /** Moves the deadline to the present, which ends every `race`. */
    expire(): void {
        this.at = performance.now();
        for (const stop of this.waiting) stop();
    }

    /** Stops waiting for `work` at the deadline. The work itself continues. */
    async race<T>(work: T | PromiseLike<T>, error: () => Error): Promise<T> {
        const { promise: expiry, reject } = Promise.withResolvers<never>();
        const stop = () => reject(error());
        const timer = setTimeout(stop, this.left);
        this.waiting.add(stop);
        try {
            return await Promise.race([work, expiry]);
        } finally {
            clearTimeout(timer);
            this.waiting.delete(stop);
        }
    }
}
