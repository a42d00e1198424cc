package io.assent.participant.internal.xa.spring;

import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.resource.ResourceBranch;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Connects a participant to the application's beans.
 *
 * @param dataSource the bean name of the participant's data source, for messages
 * @param manager supplies the transaction manager of that data source, or empty if the application has no default one
 * @param orm supplies the support for the manager's persistence contexts
 * @param access creates a unit's access to its branch, which the supplier opens if necessary
 */
public record ResourceBinding(
        String dataSource,
        Supplier<Optional<PlatformTransactionManager>> manager,
        Supplier<OrmSupport> orm,
        Function<Supplier<ResourceBranch>, BranchAccess> access) {}
