package io.assent.participant.parity;

import io.assent.participant.parity.Program.Call;
import io.assent.participant.parity.Program.Declaration;
import io.assent.participant.parity.Program.Insert;
import io.assent.participant.parity.Program.Library;
import io.assent.participant.parity.Program.Read;
import io.assent.participant.parity.Program.Step;
import io.assent.participant.parity.Program.Throw;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.springframework.transaction.annotation.Propagation;

/** Generates a random {@link Program} from a seed. */
final class ProgramGenerator {

    private static final int MAX_DEPTH = 3;
    private static final int MAX_STEPS = 4;

    /** The propagations that do not depend on whether the caller has a Spring transaction. */
    private static final List<Propagation> UNCONDITIONAL = List.of(
            Propagation.REQUIRED,
            Propagation.REQUIRED,
            Propagation.SUPPORTS,
            Propagation.REQUIRES_NEW,
            Propagation.NOT_SUPPORTED);

    private final SplittableRandom random;
    private final List<Library> libraries;
    private int nextId = 1;

    ProgramGenerator(long seed, List<Library> libraries) {
        this.random = new SplittableRandom(seed);
        this.libraries = libraries;
    }

    /**
     * Returns a program.
     *
     * @param bare whether it is for an initiator without {@code @Transactional}. It then avoids the documented
     *     differences that are not rejections
     */
    Program generate(boolean bare) {
        return new Program(steps(0, bare, false), random.nextInt(3) == 0);
    }

    private List<Step> steps(int depth, boolean bare, boolean readOnly) {
        return Stream.generate(() -> step(depth, bare, readOnly))
                .limit(1L + random.nextInt(MAX_STEPS))
                .toList();
    }

    /** A bare insert ends the program with a rejection, so it is rare. */
    private Step step(int depth, boolean bare, boolean readOnly) {
        int choice = random.nextInt(20);
        if (choice == 0) {
            return new Throw(random.nextBoolean());
        }
        if (choice < (bare ? 3 : 8) && !readOnly) {
            return new Insert(oneOf(libraries), nextId++);
        }
        return choice < (bare ? 6 : 12) || depth == MAX_DEPTH
                ? new Read(oneOf(libraries))
                : call(depth, bare, readOnly);
    }

    private Call call(int depth, boolean bare, boolean inReadOnly) {
        Declaration declaration = oneOf(List.of(Declaration.values()));
        Propagation propagation = oneOf(bare || random.nextBoolean() ? UNCONDITIONAL : List.of(Propagation.values()));
        boolean mayBeInSupports = bare && depth > 0;
        boolean readOnly = random.nextInt(4) == 0 && !(mayBeInSupports && propagation == Propagation.NOT_SUPPORTED);
        if (bare && declaration == Declaration.PRIVATE_MANAGER) {
            Step only = inReadOnly ? new Read(oneOf(libraries)) : new Insert(oneOf(libraries), nextId++);
            return new Call(declaration, Propagation.REQUIRED, false, false, List.of(only));
        }
        boolean independent = propagation == Propagation.REQUIRES_NEW || propagation == Propagation.NOT_SUPPORTED;
        boolean bodyIsBare = bare && !independent && (propagation == Propagation.SUPPORTS || readOnly || inReadOnly);
        return new Call(
                declaration,
                propagation,
                readOnly,
                !bodyIsBare && random.nextBoolean(),
                steps(depth + 1, bodyIsBare, readOnly || (inReadOnly && propagation != Propagation.REQUIRES_NEW)));
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
