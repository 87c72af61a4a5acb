// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome version}, and the text of {@code rhizome --version}. */
@Command(name = "version", description = "Print the version.")
final class VersionCommand implements Callable<Integer>, IVersionProvider {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    spec.commandLine().getOut().println(getVersion()[0]);
    return 0;
  }

  @Override
  public String[] getVersion() throws IOException {
    Properties build = new Properties();
    try (InputStream in = VersionCommand.class.getResourceAsStream("/rhizome-build.properties")) {
      if (in == null) {
        throw new IllegalStateException("rhizome-build.properties is not in this build");
      }
      build.load(in);
    }
    return new String[] {"rhizome " + build.getProperty("version") + ", Java " + Runtime.version()};
  }
}
