package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.test.AssentTest;
import io.assent.test.AssentTestKit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

@AssentTest
class ShopTest {

    @Autowired
    ShopApplication shop;

    @Test
    void commitsADebit(AssentTestKit assent) {
        shop.transfer(List.of());

        assent.assertCommitted();
        assertThat(shop.balance()).isEqualTo(90);
    }
}
