package io.assent.system.adoption;

import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.Timeouts;
import io.assent.system.documentation.CodeBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that a layered application means the same after it has adopted Assent by the guides. The control is the same
 * source without the annotations and without the SDK. Each route of its controller is a scenario.
 */
@FullTierTest
@Tag(FullTierPart.PAGES)
class LayeredApplicationIT {

    private static final String SETUPS = "io.assent.system.adoption.ShopDeployment#SETUPS";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private static Path directory;

    @AutoClose
    private static ShopDeployment deployment;

    private static List<String> startupWarnings;

    @BeforeAll
    static void start() throws IOException {
        deployment = new ShopDeployment(directory);
        deployment.start();
        startupWarnings = Stream.of(Adoption.values())
                .flatMap(adoption -> deployment.shop(adoption, ShopDeployment.SETUPS.getFirst()).warnings().stream())
                .toList();
    }

    private static List<String> routes() throws IOException {
        return Pattern.compile("@PostMapping\\(\"/(\\w+)")
                .matcher(Files.readString(Adoption.SOURCES.resolve("CartController.java")))
                .results()
                .map(route -> route.group(1))
                .toList();
    }

    static Stream<Arguments> scenarios() throws IOException {
        return routes().stream()
                .flatMap(route -> ShopDeployment.SETUPS.stream().map(setup -> Arguments.of(route, setup)));
    }

    private static Shop freshShop(Adoption adoption, Shop.Setup setup) {
        Shop shop = deployment.shop(adoption, setup);
        shop.reset();
        return shop;
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void adoptedRouteHasTheOriginalResponseTablesAndWarningsOrAKnownDifference(String route, Shop.Setup setup) {
        Shop original = freshShop(Adoption.NONE, setup);
        Supplier<List<String>> originalWarnings = original.watchWarnings();
        String originalResponse = original.post("/" + route);

        for (Usage usage : Usage.values()) {
            KnownDifference known = KnownDifference.find(usage, route, setup);
            Shop adopted = freshShop(usage.adoption, setup);
            Supplier<List<String>> warnings = adopted.watchWarnings();

            String response = adopted.post(usage.prefix + route);

            if (known.response() == null) {
                assertThat(response).as(usage.name()).isEqualTo(originalResponse);
            } else {
                assertThat(response)
                        .as(usage.name())
                        .startsWith(known.response())
                        .isNotEqualTo(originalResponse);
            }
            adopted.assertTables(requireNonNullElse(known.tables(), original.tables()));
            if (known.warning() == null) {
                assertThat(warnings.get()).as(usage.name()).hasSameSizeAs(originalWarnings.get());
            } else {
                Polling.until(
                        usage + " warns",
                        Timeouts.REQUEST,
                        () -> !warnings.get().isEmpty());
                assertThat(warnings.get())
                        .as(usage.name())
                        .singleElement()
                        .asString()
                        .contains(known.warning());
            }
        }
    }

    @Test
    void everyKnownDifferenceHasARouteAndARowInTheReference() throws IOException {
        for (KnownDifference known : KnownDifference.ALL) {
            assertThat(routes()).contains(known.route());
            assertThat(Repository.path("docs/reference", known.usage() == Usage.STEP ? "sagas.md" : "spring-boot.md"))
                    .content()
                    .contains("\n| " + known.situation() + " |");
        }
    }

    @Test
    void firstStartLogsNoWarning() {
        assertThat(startupWarnings).isEmpty();
    }

    @ParameterizedTest
    @FieldSource(SETUPS)
    void callersFailureUndoesACascadedInsertWithoutAWarning(Shop.Setup setup) {
        for (Usage usage : List.of(Usage.BRANCH, Usage.STEP)) {
            Shop shop = freshShop(usage.adoption, setup);
            Supplier<List<String>> warnings = shop.watchWarnings();

            assertThat(shop.post(usage.prefix + "returnChildId?abort=true")).isEqualTo("500 undone: generated");

            // The compensation uses plain SQL, so the cart keeps its new version and editor.
            shop.assertTables(
                    usage == Usage.BRANCH
                            ? KnownDifference.UNCHANGED
                            : KnownDifference.UNCHANGED.replace("1, 0, one, 0, null", "1, 1, one, 0, clerk"));
            shop.reset(); // Waits for the branch's locks.
            assertThat(warnings.get()).isEmpty();
        }
    }

    @ParameterizedTest
    @FieldSource(SETUPS)
    void retriedStepReturnsItsFlushedResultWithoutAWarning(Shop.Setup setup) {
        Shop shop = freshShop(Adoption.STEP, setup);
        Supplier<List<String>> warnings = shop.watchWarnings();

        assertThat(shop.post("/repeated/returnVersionAndEditor")).isEqualTo("200 1 clerk");

        assertThat(shop.tables()).contains("cart[1, 1, one, 1, clerk]");
        assertThat(warnings.get()).isEmpty();
    }

    @ParameterizedTest
    @FieldSource(SETUPS)
    void rowLockOfTheGuideKeepsEveryUpdateOfEightCallers(Shop.Setup setup) throws Exception {
        assertThat(Adoption.SOURCES.resolve("CartService.java"))
                .content()
                .containsIgnoringWhitespaces(CodeBlocks.containing("docs/developing/spring-boot.md", "addPoint"));

        for (Usage usage : List.of(Usage.BRANCH, Usage.INITIATOR)) {
            Shop shop = freshShop(usage.adoption, setup);
            Callable<String> request = () -> shop.post(usage.prefix + "lockRow");
            try (ExecutorService callers = Executors.newFixedThreadPool(8)) {
                assertThat(callers.invokeAll(Collections.nCopies(40, request)))
                        .map(Future::resultNow)
                        .containsOnly("200 ");
            }
            shop.assertTables(KnownDifference.UNCHANGED.replace("one, 0", "one, 40"));
        }
    }
}
