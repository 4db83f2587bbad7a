package dev.matriarch.protocol.operator.request;

/**
 * What an operator asks for. Requests to the cluster are carried out by its leader, whichever agent
 * takes them; those to a member by that member's own agent.
 */
public sealed interface OperatorRequest
    permits SwitchoverRequest,
        SwitchoverSchedule,
        SwitchoverCheckRequest,
        SettingsRequest,
        BackupRequest,
        BackupInspection,
        DropSearchRequest,
        RestartRequest,
        RestartSchedule,
        RebuildRequest,
        AcceptDataRequest,
        RestoreRequest,
        DumpRequest,
        UpgradeRequest,
        RemovalRequest,
        MemberRequest,
        SourceRequest,
        LeaveEtcdRequest {}
