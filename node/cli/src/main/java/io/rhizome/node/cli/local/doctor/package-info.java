// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that look for a fault: the checks of a machine and of a node's settings, and a
 * node's log. Those of this machine need no running node, and contact only the node's peers and
 * engines. Start reading at {@link io.rhizome.node.cli.local.doctor.DoctorCommand}.
 */
@NullMarked
package io.rhizome.node.cli.local.doctor;

import org.jspecify.annotations.NullMarked;
