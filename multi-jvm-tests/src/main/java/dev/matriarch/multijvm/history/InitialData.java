package dev.matriarch.multijvm.history;

/** What the tables hold at first; registers and the counter are 0. */
public final class InitialData {
  public static final int ACCOUNTS = 8;

  /** The initial balance of each account. */
  public static final long BALANCE = 100;

  /** The total of all accounts. */
  public static final long MONEY = ACCOUNTS * BALANCE;

  private InitialData() {}
}
