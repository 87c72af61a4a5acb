// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Roster;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The files of a change of the CA. The new CA waits in a directory of its own, with a list of the
 * sites that have switched to it. Its key marks the change as under way, so it is written first and
 * moved last. Blocks.
 *
 * @param directory the place of the present CA
 */
record AuthorityChange(Path directory) {
  Path nextDirectory() {
    return directory.resolve("ca-next");
  }

  private Path nextKey() {
    return nextDirectory().resolve(MeshAuthority.KEY_FILE);
  }

  private Path sitesFile() {
    return nextDirectory().resolve("switched-sites");
  }

  boolean isUnderWay() {
    return Files.exists(nextKey());
  }

  MeshAuthority next() throws IOException {
    return MeshAuthority.load(nextKey());
  }

  /** Adds the new CA to the file for clients. Returns false if that lacks the old CA. */
  boolean trustBoth() throws IOException {
    X509Certificate next = next().certificate();
    X509Certificate[] roots =
        Stream.concat(MeshAuthority.certificateIn(directory).stream(), Stream.of(next))
            .distinct()
            .toArray(X509Certificate[]::new);
    MeshAuthority.writeCertificate(directory, roots);
    return roots.length > 1;
  }

  SortedSet<String> switchedSites() throws IOException {
    return new TreeSet<>(
        isUnderWay() && Files.exists(sitesFile()) ? Files.readAllLines(sitesFile()) : List.of());
  }

  void addSwitched(Collection<String> sites) throws IOException {
    SortedSet<String> all = switchedSites();
    all.addAll(sites);
    DurableFiles.replacePrivate(
        sitesFile(), all.stream().map(site -> site + "\n").collect(Collectors.joining()));
  }

  /** The nodes without a site count as one site, with a name that no other can have. */
  static String siteOf(Roster.Entry node) {
    return node.labels().getOrDefault("site", "(none)");
  }

  /** Returns the choice of a node's CA. It throws if that is the old one, and its key is lost. */
  Function<Roster.Entry, MeshAuthority> signers() throws IOException {
    Set<String> switched = switchedSites();
    MeshAuthority next = next().besideAnother();
    Path oldKey = directory.resolve(MeshAuthority.KEY_FILE);
    MeshAuthority old = Files.exists(oldKey) ? MeshAuthority.load(oldKey).besideAnother() : null;
    return node -> {
      if (switched.contains(siteOf(node))) {
        return next;
      }
      if (old == null) {
        throw new ConfigException(
            "%s needs a certificate, and the old CA's key is gone; give its clients ca.pem, and run: rhizome mesh replace-ca --switch '%s'"
                .formatted(node.name(), siteOf(node)));
      }
      return old;
    };
  }

  /** Puts the new CA in the place of the old one. */
  void finish() throws IOException {
    MeshAuthority.writeCertificate(directory, next().certificate());
    Files.deleteIfExists(sitesFile());
    Files.deleteIfExists(nextDirectory().resolve(MeshAuthority.CERTIFICATE_FILE));
    DirectoryEntries.move(
        nextKey(), directory.resolve(MeshAuthority.KEY_FILE), StandardCopyOption.ATOMIC_MOVE);
    try {
      Files.delete(nextDirectory());
    } catch (DirectoryNotEmptyException e) {
      // The operator's own files stay.
    }
  }
}
