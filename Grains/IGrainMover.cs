namespace Throttle.Grains;

/// <summary>Chooses the next host for the grains of a silo that stops.</summary>
internal interface IGrainMover
{
    /// <summary>Moves a grain to a host that stays and that this silo can reach, or to any host if there is none.</summary>
    /// <remarks>Orleans would also choose a host behind a broken link, or one that has said goodbye.</remarks>
    void MoveAway(IGrainBase grain);
}
