// SPDX-License-Identifier: Apache-2.0
/** Runs whole nodes in virtual time under seeded faults, and checks what the mesh promises. */
@NullMarked
package io.rhizome.storm;

import org.jspecify.annotations.NullMarked;
