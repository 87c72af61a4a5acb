// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * The reason for a node's stage. The names appear in labels, and in the names of the loader's
 * files.
 */
enum StageReason {
  NONE(""),

  NOT_ALLOWED(
      "its owner has not allowed upgrades; set `upgrades.allow: true` in its rhizome.yaml, and restart it"),
  CONTAINER("it runs in a container; give that the image of the new release"),
  NO_LOADER(
      "it has no loader, as on Windows or inside another program; install the package by hand"),
  NO_PACKAGE(
      "the upgrade has no package for its platform; run `rhizome upgrade` with that package too"),
  NEWER("it runs a newer release; `--downgrade-from` would replace that"),
  TOO_OLD(
      "its release could not read the new one's data if it had to go back; first upgrade to a release in between"),

  UNREADABLE("the release is too old to read its data; choose a newer one"),
  NO_WAY_BACK(
      "it has no earlier release that reads its data; run `rhizome upgrade PACKAGE --downgrade-from VERSION` with an earlier package and the version that it runs now"),

  PAUSED("it is paused, and switches after `rhizome node resume`"),
  WINDOW("it waits for the upgrade's daily window"),
  JOBS(
      "release 0.6 might delete a job before its end; it goes back once the jobs in `rhizome job ls` have ended or are cancelled"),
  MESSAGES(
      "release 0.6 does not run queued messages; it goes back once those in `rhizome pipeline ls` have run"),
  CRASHED("the release has crashed here; the node goes back at the third crash"),

  NO_FILES("it cannot get or unpack the release; `rhizome status` says why"),

  EXITS("the release exited three times, in its trial or its first hours"),
  REQUESTS("most requests for a model failed under the release"),
  HANGS("the release did not serve within the time of its trial"),
  NO_PEERS(
      "in two trials, the release reached no peer or got no policy, unlike the release before"),
  ISOLATED(
      "in two trials, the release reached no peer or got no policy, unlike the release before"),
  RESTARTS(
      "the release had confirmed, but did not serve after a restart, although the release before does"),
  MODELS("the release did not load the models that the node served"),
  INTERRUPTED("the release was started three times, and did not confirm"),
  DAMAGED("the release's files were damaged on the node's disk");

  final String text;

  StageReason(String text) {
    this.text = text;
  }

  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** A word of a later release gives {@link #NONE}. */
  static StageReason ofWord(String word) {
    return Stream.of(values()).filter(cause -> cause.word().equals(word)).findFirst().orElse(NONE);
  }
}
