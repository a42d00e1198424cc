package io.assent.bank.account;

import jakarta.validation.Valid;
import jakarta.validation.constraints.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/**
 * The sample bank without the SDK. It has the same libraries, settings, entities and repositories, and the routes that
 * the measured transfers need. The condition hides it from the component scan of a bank that has the SDK.
 */
@ConditionalOnMissingClass("io.assent.participant.Branch")
@EnableAutoConfiguration
@Import({PlainAccounts.class, MeasuredTransfers.class})
@RestController
public class PlainBank {

    private final AccountRepository repository;
    private final PlainAccounts accounts;

    PlainBank(AccountRepository repository, PlainAccounts accounts) {
        this.repository = repository;
        this.accounts = accounts;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(PlainBank.class, arguments);
    }

    @GetMapping("/accounts")
    long count() {
        return repository.count();
    }

    @PutMapping("/accounts/{id}")
    AccountView open(@PathVariable String id, @RequestBody AccountController.OpenRequest request) {
        return AccountView.of(repository.save(new Account(id, request.balance())));
    }

    @GetMapping("/accounts/{id}")
    AccountView get(@PathVariable String id) {
        return repository.findById(id).map(AccountView::of).orElseThrow(() -> AccountException.notFound(id));
    }

    /** Binds and validates the same parameters as {@link AccountController}, so that both banks do the same work. */
    @PostMapping("/accounts/{id}/credit")
    AccountView credit(
            @PathVariable @Pattern(regexp = AccountController.ACCOUNT_ID_PATTERN) String id,
            @RequestHeader(name = AccountController.CALL_ID, required = false)
                    @Pattern(regexp = AccountController.CALL_ID_PATTERN)
                    @Nullable
                    String call,
            @Valid @RequestBody AccountController.Movement movement) {
        return accounts.move(id, movement.amount());
    }
}
