package io.assent.test;

import io.assent.participant.initiator.DistributedTransactionTemplate;
import org.junit.jupiter.api.AfterEach;
import org.springframework.beans.factory.annotation.Autowired;

/** The base class of the tests that share one cached context of the {@link Store}. */
@AssentTest
abstract class StoreFixture {

    @Autowired
    Store.Sales sales;

    @Autowired
    DistributedTransactionTemplate template;

    void sell(String item) {
        template.executeWithoutResult(transaction -> sales.sell(item));
    }

    @AfterEach
    void deleteSales() {
        sales.clear();
    }
}
