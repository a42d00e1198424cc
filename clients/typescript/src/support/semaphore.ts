import type { Deadline } from "./deadline.js";

/** A number of permits, which are granted in the order of the requests. */
export class Semaphore {
    private readonly queue = new Set<() => void>();

    constructor(
        private permits: number,
        private readonly maxWaiting: number,
    ) {}

    /** Takes a permit. Throws `error` at the deadline, or at once if the queue is full. */
    async acquire(deadline: Deadline, error: () => Error): Promise<void> {
        if (this.permits > 0) return void this.permits--;
        if (this.queue.size >= this.maxWaiting) throw error();
        const { promise: granted, resolve: grant } = Promise.withResolvers<void>();
        this.queue.add(grant);
        await deadline.race(granted, () => {
            this.queue.delete(grant);
            return error();
        });
    }

    release(): void {
        const [next] = this.queue;
        if (!next) return void this.permits++;
        this.queue.delete(next);
        next();
    }
}
