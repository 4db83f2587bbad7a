package dev.matriarch.app.cli.member;

import picocli.CommandLine.Command;

/** {@code member}: changes the member list of the running cluster. */
@Command(
    name = "member",
    description = "Add, replace, move or remove a member, without restarting the others.",
    mixinStandardHelpOptions = true,
    subcommands = {
      AddMemberCommand.class,
      ReplaceMemberCommand.class,
      SetAddressCommand.class,
      RemoveMemberCommand.class
    })
public final class MemberCommand {}
