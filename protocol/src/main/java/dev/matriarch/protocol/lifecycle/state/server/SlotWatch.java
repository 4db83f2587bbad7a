package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotCopies;
import dev.matriarch.protocol.slot.SlotUse;

/** What a node remembers about logical replication slots. */
public record SlotWatch(SlotCopies copies, SlotSettings.Copying copying, SlotUse use) {

  public static final SlotWatch NONE =
      new SlotWatch(SlotCopies.NONE, SlotSettings.Copying.NONE, SlotUse.NONE);
}
