package io.assent.system.documentation;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Engine;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.FullTierTest;
import io.assent.system.RequiredProgram;
import io.assent.system.TestDatabases;
import io.assent.system.TestJars;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Tests the backups of banks on PostgreSQL and MariaDB. */
@FullTierTest
@Tag(FullTierPart.PAGES)
class MariaDbBackupsIT extends DatabaseBackupsContract {

    @Override
    BinlogServer secondServer(Path directory) {
        new RequiredProgram("mariadb-backup", "mariadb-backup").assumeInstalled();
        return new MariaDb(directory);
    }

    @Override
    int recoveries() {
        return 6;
    }

    private static final class MariaDb extends BinlogServer {

        MariaDb(Path directory) {
            super(BankDatabase.withServer(BANK, Engine.MARIADB, TestDatabases.SCRIPT, directory, List.of()), directory);
        }

        @Override
        void start() {
            database.server()
                    .start(Stream.concat(LOG_OPTIONS.stream(), Stream.of("--binlog-format=ROW"))
                            .toArray(String[]::new));
            database.awaitUp();
        }

        @Override
        void takeBaseBackup() {
            String script = """
                    mariadb-backup --no-defaults --backup --host=127.0.0.1 --port=$2 --user=root --datadir=$0 --target-dir=$1
                    mariadb-backup --no-defaults --prepare --target-dir=$1
                    touch $1/bank.init
                    chown -R --reference=$0 $1
                    """;
            Command.of("sh", "-ec", script, data.toString(), base.toString(), Integer.toString(port()))
                    .output();
        }

        @Override
        List<String> bankProgram() {
            return TestJars.bank().program();
        }

        @Override
        String adapt(String script) {
            return script;
        }

        @Override
        Path programs() {
            return Path.of("/usr/bin");
        }
    }
}
